using ClusterMonitor.Seed.Fleet.Events;
using ClusterMonitor.Seed.Tests.Configuration;

namespace ClusterMonitor.Seed.Tests.Fleet.Changes;

public sealed class MarkStoreTests : ConfigTestBase
{
    private MarkStore Marks => new(Store, TimeProvider.System);

    [Theory]
    [InlineData("${HOME} include \"file\" # comment \\")]
    [InlineData("env:HOME")]
    [InlineData("60")]
    [InlineData("null")]
    [InlineData("Ünïcode 🚀")]
    public void Text_is_stored_unchanged(string text)
    {
        Marks.Add(text, ["n1"], "ci", "ci");
        Assert.Equal(text, Assert.Single(Marks.List(0, long.MaxValue)).Text);
    }

    [Theory]
    [InlineData(" ", 1)]
    [InlineData("a\u001b[2J", 1)]
    [InlineData("a\u2028b", 1)]
    [InlineData("a", MarkStore.MaxTextLength + 1)]
    public void Invalid_text_is_rejected(string part, int count) =>
        Assert.Throws<UserError>(() => Marks.Add(string.Concat(Enumerable.Repeat(part, count)), [], "ci", "ci"));

    [Theory]
    [InlineData(MarkStore.MaxMarksPerDay, 0)]
    [InlineData(1, MarkStore.MaxNodesPerDay)]
    public void The_limits_apply_to_each_author(int markCount, int nodeCount)
    {
        var marks = Marks;
        for (var i = 0; i < markCount; i++)
        {
            marks.Add("deploy", [.. Enumerable.Range(0, nodeCount).Select(number => $"n{number}")], "ci", "ci");
        }

        var error = Assert.Throws<UserError>(() => marks.Add("deploy", ["n1"], "ci", "ci"));
        Assert.Contains("24 hours", error.Message, StringComparison.Ordinal);
        marks.Add("deploy", ["n1"], "ann", "ann");
        Assert.Equal(markCount + 1, marks.List(0, long.MaxValue).Count());
    }
}
