using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Api.Scopes;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Fleet;
using static ClusterMonitor.Messages.AvailabilityState;

namespace ClusterMonitor.Seed.Tests.Alerting.Checks;

public sealed class CheckReasonTests
{
    private const string Check = "shop { tcp = \"db-1.example:5432\", locations = 5, from = \"web-*\", retries = 0 }";

    private static readonly string[] Nodes = ["web-1", "web-10", "web-2", "web-3", "web-4", "db-1"];
    private static readonly string?[] Results = [null, null, "refused", "timed out", "not allowed"];

    [Fact]
    public void A_scope_hides_nodes_by_their_fields_whatever_the_wording()
    {
        var reason = CheckReason.Concat("refused", CheckReason.FromNodes(" as seen by ", ["db-1", "web-1"], ".", omittedCount: 2));
        var check = new CheckInfo { Name = "shop", Status = new NodeStatus { Reason = reason.Text }, ReasonParts = { reason.Parts } };

        var filtered = Assert.Single(new ResponseFilter(CreateScope(["web-1"])).Filter(new ChecksFrame { Checks = { check } }).Checks);

        Assert.Equal("refused as seen by db-1, web-1 and 2 more.", reason.Text);
        Assert.Equal("refused as seen by web-1.", filtered.Status.Reason);
        Assert.Empty(filtered.ReasonParts);
    }

    /// <summary>Fails if a reason is reworded without updating the redaction patterns.</summary>
    [Fact]
    public void The_stored_text_of_a_reason_is_redacted_in_the_same_way_as_its_fields()
    {
        var random = new Random(1);
        var reasons = new List<string>();
        for (var run = 0; run < 300; run++)
        {
            var scenario = new ChecksScenario(Check, Nodes);
            var common = Results[random.Next(Results.Length)];
            scenario.SetNodeState("db-1", run % 3 == 0 ? AvailabilityDown : AvailabilityUp, run % 4 == 0 ? long.MaxValue : 0);
            scenario.Probe(_ => run % 2 == 0 ? common : Results[random.Next(Results.Length)]);
            var scope = CreateScope([.. Nodes.Where(_ => random.Next(2) == 0)]);
            var reason = scenario.Shop.ReasonParts;

            Assert.Equal(CheckReason.Format(reason.Parts, scope), ReasonRedactor.Redact(reason.Text, scope));
            reasons.Add(reason.Text);
        }

        Assert.All(
            ["OK from 5", "other", "(from ", " more", "node db-1 is down; ", "is in maintenance; ", "no agent can run this check: "],
            phrase => Assert.Contains(reasons, reason => reason.Contains(phrase, StringComparison.Ordinal)));
    }

    private static ScopeMatcher CreateScope(string[] nodes) =>
        new(new ResolvedScope { Nodes = { nodes.ToDictionary(name => $"id-{name}") }, Checks = { "shop" } });
}
