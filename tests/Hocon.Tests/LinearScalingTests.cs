using System.Globalization;
using Hocon.Parsing;

namespace Hocon.Tests;

/// <summary>Verifies that parsing work and allocations grow linearly with the input size.</summary>
public sealed class LinearScalingTests
{
    private const int LineCount = 1000;

    /// <summary>Input templates, each consisting of a prefix, a repeated part in which # is replaced by a counter, and a suffix.</summary>
    public static TheoryData<string, string, string> Templates => new()
    {
        { "", "a += \"web-#\"\n", "" },
        { "", "a += #\na = ${?nothing}\n", "" },
        { "", "a += x${?a.b}\n", "" },
        { "b = [1]\n", "a += ${b}\n", "" },
        { "", "k# = #\n", "" },
        { "", "k = #\n", "" },
        { "", "k { x# = # }\n", "" },
        { "", "k.x# = #\n", "" },
        { "", "k { x# = 1 }\nk = ${?nothing}\n", "" },
        { "k =", " { x# = # }", "" },
        { "k =", " [#]", "" },
        { "k =", " word#", "" },
        { "a = 1\nk =", " ${a}", "" },
        { "a = { x = 1 }\nk =", " ${a}", "" },
        { "b = { x = 1, y = 2, z = 3 }\n", "a# = ${b} { y = # }\n", "" },
        { "b = { x = 1, y = 2, z = 3 }\na = ${b} { y = 1 }\n", "c# = ${a.x}\n", "" },
        { "b = { x = 1, y = 2, z = 3 }\n", "a = ${b}\n", "" },
        { "a { x = 1\n", "x# = ${a.x}\n", "}" },
        { "a = ${?nothing}\na { x = 1\n", "x# = ${a.x}\n", "}" },
        { "", "x# = ${?HOME}\n", "" },
        { "a = [", "#, ", "]" },
        { "a = [", "{ a = # }, ", "]" },
        { "a = [", "'a, ", "]" },
        { "a = [", "\u201aa, ", "]" },
        { "a = \"", "0123456789", "\"" },
        { "a = \"", "\\n\\u0041", "\"" },
        { "a = \"\"\"", "0123\n\"\"", "\"\"\"" },
        { "\"", "0123456789", "\" = 1" },
        { "", "word ", "= 1" },
        { "", "word ", "" },
        { "", "# comment\n", "" },
        { "", "a# = 1\r", "" },
        { "", "a { a { a { a { a { x# = 1 } } } } }\n", "" },
    };

    [Theory]
    [MemberData(nameof(Templates))]
    public void Work_and_allocations_scale_linearly_with_input_size(string prefix, string repeatedPart, string suffix)
    {
        MeasureCost(BuildInput(LineCount / 10));
        var (work, bytes) = MeasureCost(BuildInput(LineCount));
        var (tenfoldWork, tenfoldBytes) = MeasureCost(BuildInput(10 * LineCount));
        Assert.InRange(tenfoldWork, 0, (10 * work) + 100);

        // The extra margin allows for longer numbers and for collections that grow in powers of two.
        Assert.InRange(tenfoldBytes, 0, (15 * bytes) + 100_000);

        // Five-digit counters keep all repeated parts the same length.
        string BuildInput(int count) => prefix
            + string.Concat(Enumerable.Range(10_000, count).Select(n => repeatedPart.Replace("#", $"{n}", StringComparison.Ordinal)))
            + suffix;
    }

    [Fact]
    public void Parses_a_list_built_from_100000_appends()
    {
        var list = TestHocon.Parse(string.Concat(Enumerable.Range(0, 100_000).Select(n => $"a += {n}\n"))).Find("a");
        Assert.Equal(
            Enumerable.Range(0, 100_000).Select(n => n.ToString(CultureInfo.InvariantCulture)),
            Assert.IsType<HoconArray>(list).Items.Select(i => ((HoconScalar)i).Text));
    }

    [Slow]
    [Theory]
    [InlineData("a += ${?a}\n")]
    [InlineData("a = ${b} { y = 1 }\n")]
    public void Rejects_excessive_substitution_expansion_and_reports_the_position(string line)
    {
        var fields = string.Concat(Enumerable.Range(0, 10_000).Select(n => $"x{n} = 1\n"));
        var error = TestHocon.AssertParseFails($"b {{\n{fields}}}\n{string.Concat(Enumerable.Repeat(line, 10_000))}");
        Assert.InRange(error.Origin.Line, 10_000, 30_000);
        Assert.Contains("simplify the configuration", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Error_messages_omit_very_long_keys()
    {
        var error = TestHocon.AssertParseFails($"a = ${{\"//ann:{new string('x', 10_000)}@host\"}}");
        Assert.Contains("is undefined in the configuration", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("xx", error.Message, StringComparison.Ordinal);
    }

    private static (long Work, long Bytes) MeasureCost(string text)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        var root = new ObjectNode(new HoconOrigin("test.conf", 1, 1));
        var budget = HoconBudget.ForCurrentHeap();
        var resolver = new HoconResolver(root, _ => null, budget);
        try
        {
            HoconParser.ParseInto(root, new HoconSource("test.conf", text), [], 1, new IncludeScope(null, budget));
            resolver.Resolve();
        }
        catch (HoconException e) when (e.Problem.Contains("missing = after", StringComparison.Ordinal))
        {
            // Input that contains only a key is expected to be rejected.
        }

        return (budget.StepCount, GC.GetAllocatedBytesForCurrentThread() - before);
    }
}
