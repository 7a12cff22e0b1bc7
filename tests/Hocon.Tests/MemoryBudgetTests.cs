using Hocon.Parsing;

namespace Hocon.Tests;

public sealed class MemoryBudgetTests
{
    /// <summary>The heap of a seed that has 256 MiB of memory.</summary>
    private const long HeapBytes = 120 << 20;

    /// <summary>A prefix, a repeated part, a count and a suffix. In the part, # is its number and % is the next number.</summary>
    public static TheoryData<string, string, int, string> LargeDocuments { get; } = new()
    {
        { "", "k#=1\n", 400_000, "" },
        { "", "k#{}\n", 400_000, "" },
        { "", "k#.a.a.a.a.a.a.a.a=1\n", 100_000, "" },
        { "a=[", "1,", 2_000_000, "]" },
        { "a=[", "[],", 1_000_000, "]" },
        { "a=", "x ", 2_000_000, "" },
        { "", "a+=1\n", 800_000, "" },
        { "", "a=${?a.a.a.a.a.a.a.a}\n", 150_000, "" },
        { "a0=text\n", "a%=${a#}${a#}\n", 40, "" },
        { "a0=[1]\n", "a%=${a#}${a#}\n", 40, "" },
        { "a0=[1]\n", "a%=[${a#},${a#}]\n", 20, "" },
        { "a0={}\n", "a%={x=${a#},y=${a#}}\n", 20, "" },
    };

    [Theory]
    [MemberData(nameof(LargeDocuments))]
    public void A_large_document_is_rejected_before_it_fills_the_heap(string prefix, string part, int count, string suffix)
    {
        var text = prefix + Repeat(part, count) + suffix;
        var before = GC.GetAllocatedBytesForCurrentThread();

        var error = Assert.Throws<HoconException>(() => Read(text));

        Assert.StartsWith("checks.conf:", error.Message, StringComparison.Ordinal);
        Assert.Contains("limit", error.Message, StringComparison.Ordinal);

        // This includes garbage, so the memory in use is lower.
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, HeapBytes / 2);
    }

    [Fact]
    public void A_small_heap_is_enough_for_2000_checks() => Assert.Equal(
        2_000, Read(Repeat("shop-# { http = \"https://shop-#.example/\", every = 1m, labels.team = web }\n", 2_000)).Fields.Count);

    private static string Repeat(string part, int count) => part.Contains('#', StringComparison.Ordinal)
        ? string.Concat(Enumerable.Range(0, count)
            .Select(n => part.Replace("#", $"{n}", StringComparison.Ordinal).Replace("%", $"{n + 1}", StringComparison.Ordinal)))
        : string.Concat(Enumerable.Repeat(part, count));

    private static HoconObject Read(string text)
    {
        var root = new ObjectNode(new HoconOrigin("checks.conf", 1, 1));
        var budget = new HoconBudget(HeapBytes);
        HoconParser.ParseInto(root, new HoconSource("checks.conf", text), [], 1, new IncludeScope(null, budget));
        return new HoconResolver(root, _ => null, budget).Resolve();
    }
}
