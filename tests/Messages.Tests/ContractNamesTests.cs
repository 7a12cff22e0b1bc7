using System.Text.RegularExpressions;

namespace ClusterMonitor.Messages.Tests;

/// <summary>Users type these names and scripts compare them, so each enum value must have a unique kebab-case name.</summary>
public sealed class ContractNamesTests
{
    private static readonly Regex KebabCase = new("^[a-z]+(-[a-z]+)*$");

    [Fact]
    public void Each_enum_value_has_a_unique_kebab_case_name()
    {
        AssertUniqueKebabCase(Enum.GetValues<AvailabilityState>().Where(s => s != default).Select(s => s.ToName()));
        AssertUniqueKebabCase(Enum.GetValues<Severity>().Where(s => s != default).Select(s => s.ToName()));
        AssertUniqueKebabCase(Enum.GetValues<AlertState>().Where(s => s != default).Select(s => s.ToName()));
    }

    private static void AssertUniqueKebabCase(IEnumerable<string> names)
    {
        var all = names.ToList();
        Assert.Equal(all.Distinct(), all);
        Assert.All(all, name => Assert.Matches(KebabCase, name));
    }
}
