using ClusterMonitor.Client.Connection;
using ClusterMonitor.Seed.Alerting.Checks;
using ClusterMonitor.Seed.Alerting.Checks.Definitions;

namespace ClusterMonitor.Seed.Tests.Alerting.Checks;

public sealed class CheckMessageSizeTests
{
    private const int MaxFrameBytes = 4 << 20;
    private const string Shop = "shop { http = \"https://checkout.shop.example/api/health\", locations = all, labels.team = payments }";

    [Fact]
    public void A_check_with_10000_locations_fits_in_one_message() =>
        Assert.InRange(CreateFailingCheck(locations: 100).CalculateSize() * 100, 1, MaxFrameBytes);

    [Fact]
    public async Task The_largest_check_list_is_sent_in_pages()
    {
        var check = CreateFailingCheck(locations: 3);
        var checks = Enumerable.Range(0, CheckReader.MaxChecks).Select(i => new CheckInfo(check) { Name = $"shop-{i:00000}" }).ToList();
        var sizes = new List<int>();

        var merged = await CheckListReader.ReadAsync(new ChecksPull(), pull =>
        {
            var page = ChecksFramePaginator.TrimToPage(new ChecksFrame { Checks = { checks } }, pull.After, MaxFrameBytes);
            sizes.Add(page.CalculateSize());
            return Task.FromResult(page);
        });

        Assert.Equal(checks.Select(c => c.Name), merged.Checks.Select(c => c.Name));
        Assert.Empty(merged.Problem);
        Assert.InRange(sizes.Count, 2, 3);
        Assert.All(sizes, size => Assert.InRange(size, 1, MaxFrameBytes));
    }

    [Fact]
    public void Assignments_with_large_headers_fit_in_one_message()
    {
        // Multibyte characters keep the file below its limit of 4 Mi characters.
        var settings = $"http = \"https://shop.example/\", headers.Cookie = \"{new string('€', 1_400)}\"";
        var scenario = CreateScenario(string.Concat(Enumerable.Range(0, 1_100).Select(i => $"shop-{i:0000} {{ {settings} }}\n")), 1);

        Assert.InRange(Assert.Single(scenario.Engine.Assigner.GetAssignments([])).Value.CalculateSize(), 2 << 20, MaxFrameBytes);
        Assert.Contains("3 MiB of check settings", scenario.Engine.Checks["shop-1099"].Reason, StringComparison.Ordinal);
    }

    private static CheckInfo CreateFailingCheck(int locations)
    {
        var scenario = CreateScenario(Shop, locations).Probe(_ => "connect timed out after 5s").Probe(_ => "connect timed out after 5s");
        Assert.Equal(locations, scenario.Locations.Count());
        return Assert.Single(scenario.Engine.CreateFrame(0, scenario.Now.WallMs).Checks);
    }

    /// <summary>Uses IDs of 32 hexadecimal digits, as agents do.</summary>
    private static ChecksScenario CreateScenario(string checks, int agentCount) => Enumerable.Range(0, agentCount).Aggregate(
        new ChecksScenario(checks), (scenario, i) => scenario.SetNodeState($"web-{i:00000}.berlin", AvailabilityUp, id: $"{i:x32}"));
}
