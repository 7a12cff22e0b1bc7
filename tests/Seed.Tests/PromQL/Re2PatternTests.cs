using System.Text.RegularExpressions;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Tests.PromQL;

public sealed class Re2PatternTests
{
    [Theory]
    [InlineData(@"(.*):\d+", "a:b:9100", "a:b")]
    [InlineData(@"(.*?):.*", "a:b:9100", "a")]
    [InlineData(@"(?U)(.+):.*", "a:b:9100", "a")]
    [InlineData(@"(?P<host>\w+)-(\d{2,3})", "web-12", "web,12")]
    [InlineData(@"(?i:(WEB))-[^A-Z]", "web-a", "web")]
    [InlineData(@"(?i)[^A-Z]", "a", null)]
    [InlineData(@"(\pL+)\P{L}\p{^Lu}", "é中1x", "é中")]
    [InlineData(@"([[:alpha:]\-]+)[[:^alpha:]]", "a-b1", "a-b")]
    [InlineData(@"([]a-]+)", "]-a", "]-a")]
    [InlineData(@"\Qa.b\E+(\x41\x{42}\103)", "a.bbABC", "ABC")]
    [InlineData("(.).", "😀\n", "😀")]
    [InlineData("(?-s).", "\n", null)]
    [InlineData(@"(?m)^a$\n^(b)\b", "a\nb", "b")]
    [InlineData("a$\n", "a\n", null)]
    [InlineData(@"\d", "٣", null)]
    [InlineData("(a{,2})|(b)", "a{,2}", "a{,2},")]
    [InlineData("(a*)*(|b)+", "aa", "aa,")]
    public void A_pattern_has_the_meaning_that_it_has_in_RE2(string pattern, string input, string? groups) =>
        Assert.Equal(groups, new Re2Pattern(pattern).Match(input, default) is { } match ? string.Join(',', match.Skip(1)) : null);

    [Theory]
    [InlineData("*a", "repetition")]
    [InlineData("a**", "repetition")]
    [InlineData("a{1001}", "at most 1,000")]
    [InlineData("(a{1000}){1000}", "too large")]
    [InlineData("[a", "missing ]")]
    [InlineData("[z-a]", "reverse order")]
    [InlineData("(?=a)", "lookaround")]
    [InlineData(@"\p{Greek}", "unsupported character class")]
    [InlineData(@"a\", "trailing backslash")]
    public void An_invalid_pattern_is_refused(string pattern, string message) =>
        Assert.Contains(message, Assert.Throws<PromQLException>(() => new Re2Pattern(pattern)).Message);

    [Fact]
    public void Random_patterns_match_like_a_backtracking_engine()
    {
        string[] atoms = ["a", "b", ".", "[ab]", "[^a]", @"\w", "-"];
        string[] repeats = ["", "", "", "*", "+", "?", "*?", "+?", "??", "{2}", "{0,2}", "{2,}", "{1,3}?"];
        var random = new Random(60);
        for (var i = 0; i < 2_000; i++)
        {
            var pattern = Generate(2);
            var (actual, reference) = (new Re2Pattern(pattern), new Regex($@"\A(?:{pattern})\z"));
            foreach (var input in Enumerable.Range(0, 20).Select(n => new string(random.GetItems("ab-".AsSpan(), n % 7))))
            {
                var expected = reference.Match(input) is { Success: true } match ? match.Groups.Values.Select(group => group.Value) : [];
                Assert.Equal(expected.Prepend(pattern), (actual.Match(input, default) ?? []).Prepend(pattern));
            }
        }

        // Every group consumes a character, because the engines capture empty iterations differently.
        string Generate(int depth) => string.Concat(Enumerable.Range(0, random.Next(1, 4)).Select(_ =>
            (depth > 0 && random.Next(3) == 0 ? $"({Pick(atoms)}{Generate(depth - 1)}|{Pick(atoms)})" : Pick(atoms)) + Pick(repeats)));

        string Pick(string[] items) => items[random.Next(items.Length)];
    }

    [Fact]
    public void Any_text_is_compiled_or_refused()
    {
        var random = new Random(60);
        var outcomes = Enumerable.Range(0, 10_000).Select(_ =>
        {
            var pattern = new string(random.GetItems(@"()[]{}\\|*+?^$.:-,<>PpQExi019ab".AsSpan(), random.Next(1, 9)));
            return Record.Exception(() => new Re2Pattern(pattern).Match("ab1", default))?.GetType();
        });

        Assert.Equal([null, typeof(PromQLException)], outcomes.Distinct().OrderBy(type => type?.Name));
    }

    [Fact]
    public void A_typical_pattern_takes_little_memory()
    {
        _ = new Re2Pattern("web-0.*x");
        var before = GC.GetAllocatedBytesForCurrentThread();

        var matcher = new LabelMatcher("node", MatchOperator.Regex, "web-1.*x");

        Assert.True(matcher.Matches("web-12x"));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 16_384);
    }

    [Fact]
    public void A_match_can_be_canceled() =>
        Assert.Throws<OperationCanceledException>(() => new Re2Pattern("(.*)a").Match("aa", new CancellationToken(canceled: true)));

    [Theory]
    [InlineData("a=~'x{1000}',", 30, "too large in total")]
    [InlineData("a!='x',", 2_001, "2,000 label matchers")]
    public void The_matchers_of_an_expression_are_limited(string matcher, int count, string message) => Assert.Contains(
        message,
        Assert.Throws<PromQLException>(() => PromQLQuery.Parse($"x{{{string.Concat(Enumerable.Repeat(matcher, count))}}}")).Message);
}
