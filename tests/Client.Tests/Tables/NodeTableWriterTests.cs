using System.Text.Json;
using ClusterMonitor.Hosting;
using ClusterMonitor.Hosting.CommandLine;

namespace ClusterMonitor.Client.Tests.Tables;

public sealed class NodeTableWriterTests
{
    [Fact]
    public void An_unknown_property_is_a_dash()
    {
        using var output = new StringWriter { NewLine = "\n" };
        var fleet = new FleetState();
        var known = new NodeIdentity { Name = "a", Os = "Debian", Kernel = "6.1", Cores = 4, MemoryBytes = 8L << 30 };
        var summary = new NodeSummary { TimeMs = 1, Updates = 0, RebootRequired = false, DiskFullInS = 5_040 };
        var up = new NodeStatus { State = AvailabilityState.AvailabilityUp };
        fleet.Apply(new FleetFrame
        {
            Full = true,
            Nodes =
            {
                new FleetNode { NodeId = "a", Identity = known, Status = up, Summary = summary },
                new FleetNode { NodeId = "b", Identity = new() { Name = "b" }, Status = up, Summary = new() { TimeMs = 1 } },
            },
        });

        NodeTableWriter.WriteProperties(new CommandOutput(CreateContext(output)), fleet, NodeFilter.None, NodeProperty.All);

        Assert.Matches(@"FULL IN\na +up +Debian +6.1 +4 +8.00 GiB +0 +no +1h 24m\nb +up( +-){7}\n", output.ToString());
    }

    [Fact]
    public void The_disks_that_will_be_full_first_within_a_day_follow_the_list()
    {
        using var output = new StringWriter { NewLine = "\n" };
        var context = CreateContext(output) with { Error = output };
        int[] hoursToFull = [9, 30, 2, 0, 5];
        var nodes = hoursToFull.Select(hours => new FleetNode
        {
            NodeId = $"n{hours}",
            Identity = new() { Name = $"n{hours}" },
            Status = new() { State = AvailabilityState.AvailabilityUp },
            Summary = new() { TimeMs = 1, DiskFullInS = hours * 3600, FillingMountpoint = "/var" },
        });
        var fleet = new FleetState();
        fleet.Apply(new FleetFrame { Full = true, Nodes = { nodes } });

        NodeTableWriter.WriteStatus(new CommandOutput(context), fleet, new Clock(context.Time));

        Assert.Contains(
            "filling up: n0: /var full\nfilling up: n2: /var full in 2h\nfilling up: n5: /var full in 5h\nand 1 more;",
            output.ToString(),
            StringComparison.Ordinal);
    }

    [Fact]
    public void Piped_status_output_is_plain_text_without_escape_sequences()
    {
        using var output = new StringWriter { NewLine = "\n" };
        var context = CreateContext(output);
        var fleet = new FleetState();
        fleet.Apply(SampleFleet.CreateFrame(26));
        NodeTableWriter.WriteStatus(new CommandOutput(context), fleet, new Clock(context.Time));

        var lines = output.ToString().Split(output.NewLine);
        Assert.StartsWith("NODE ", lines[0]);
        Assert.Contains(
            lines,
            l => l.StartsWith("gpu-a005.hall1", StringComparison.Ordinal) && l.EndsWith("no heartbeat", StringComparison.Ordinal));
        Assert.DoesNotContain(output.ToString(), c => c == '\u001b');
        Assert.StartsWith("seed seed-1: 1 joining, 19 up", lines[^2]);
    }

    [Fact]
    public void Status_marks_and_explains_inode_usage()
    {
        using var output = new StringWriter { NewLine = "\n" };
        var context = CreateContext(output);
        var fleet = new FleetState();
        fleet.Apply(SampleFleet.CreateFrame(26));
        fleet.Rows.First(row => row.HasCurrentMetrics).Metrics.Inodes = 1;

        NodeTableWriter.WriteStatus(new CommandOutput(context), fleet, new Clock(context.Time));

        Assert.Matches("(?s) 100%i .*i: DISK shows inode usage", output.ToString());
    }

    [Fact]
    public void Status_includes_the_cluster_membership_state_of_each_member()
    {
        using var output = new StringWriter { NewLine = "\n" };
        var context = CreateContext(output);
        var (fleet, frame) = (new FleetState(), SampleFleet.CreateFrame(2));
        frame.Nodes[0].Identity.Address = "akka.ssl.tcp://clustermonitor@10.0.0.5:4053";
        frame.Members.Add(new ClusterMember
        {
            Address = frame.Nodes[0].Identity.Address,
            Status = "up",
            Roles = { "agent" },
            Unreachable = true,
        });
        frame.Members.Add(new ClusterMember
        {
            Address = "akka.ssl.tcp://clustermonitor@10.0.0.9:1",
            Status = "joining",
            Roles = { "agent" },
        });
        fleet.Apply(frame);

        NodeTableWriter.WriteStatus(new CommandOutput(context), fleet, new Clock(context.Time));
        Assert.Contains("up agent, unreachable", output.ToString(), StringComparison.Ordinal);
        Assert.Contains(
            "cluster member without a node: 10.0.0.9:1 joining agent",
            output.ToString(),
            StringComparison.Ordinal);

        using var json = JsonDocument.Parse(Json.Serialize(new FleetDto(fleet)));
        Assert.Equal(
            "{\"address\":\"10.0.0.5:4053\",\"status\":\"up\",\"roles\":[\"agent\"],\"reachable\":false}",
            json.RootElement.GetProperty("members")[0].GetRawText());
    }

    [Theory]
    [InlineData(true, true, true)]
    [InlineData(true, false, false)]
    [InlineData(false, true, false)]
    public void Only_the_wide_table_on_a_terminal_shows_labels(bool isTerminal, bool isWide, bool hasLabels)
    {
        using var output = new StringWriter { NewLine = "\n" };
        var terminals = TerminalStatus.None with { IsOutputTerminal = isTerminal, GetSize = () => (300, 50) };
        var context = CreateContext(output) with { Terminals = terminals };
        var (fleet, frame) = (new FleetState(), SampleFleet.CreateFrame(2));
        frame.Nodes[0].Identity.Labels["rack"] = "a5";
        fleet.Apply(frame);

        NodeTableWriter.WriteStatus(new CommandOutput(context, isWide), fleet, new Clock(context.Time));

        Assert.Equal(hasLabels, output.ToString().Contains("rack=a5", StringComparison.Ordinal));
    }

    private static ProgramContext CreateContext(TextWriter output) => new(
        "Tui",
        output,
        output,
        new ManualTimeProvider(SampleFleet.Now),
        new Random(1),
        new Dictionary<string, string>(),
        TerminalStatus.None);
}
