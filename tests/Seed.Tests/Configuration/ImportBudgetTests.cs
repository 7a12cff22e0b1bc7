using ClusterMonitor.Seed.Configuration.Import;

namespace ClusterMonitor.Seed.Tests.Configuration;

public sealed class ImportBudgetTests
{
    private readonly ImportBudget _budget = new(heapBytes: 120 << 20);

    [Theory]
    [InlineData("{}", 20_000)]
    [InlineData("[]", 20_000)]
    [InlineData("1", 200_000)]
    public void A_json_file_with_too_many_values_is_rejected(string value, int count) =>
        AssertTooLarge(() => _budget.ParseJson("second", CreateList(value, count)));

    [Fact]
    public void The_yaml_files_of_an_import_share_the_budget()
    {
        Assert.Equal(10_000, YamlTree.Parse("first", CreateList("{}", 10_000), _budget)[0].Items!.Count);

        AssertTooLarge(() => YamlTree.Parse("second", CreateList("{}", 10_000), _budget));
    }

    private static string CreateList(string value, int count) => $"[{string.Join(", ", Enumerable.Repeat(value, count))}]";

    private static void AssertTooLarge(Action parse) =>
        Assert.StartsWith("second: the import has too many values", Assert.Throws<UserError>(parse).Message, StringComparison.Ordinal);
}
