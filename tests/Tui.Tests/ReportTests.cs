using System.Text.Json;
using ClusterMonitor.Hosting;
using ClusterMonitor.Hosting.CommandLine;
using ClusterMonitor.Tui.Commands;

namespace ClusterMonitor.Tui.Tests;

/// <summary>Tests the CLI output formats. Scripts parse this output, so the formats are a public contract.</summary>
public sealed class ReportTests
{
    [Fact]
    public void Inline_metric_attributes_take_precedence_over_the_option()
    {
        string[] option = ["device=eth0"];
        var selector = MetricSelectors.Parse("system.disk.io{device=sda, direction=read}", option);
        Assert.Equal(("system.disk.io", "sda", "read"), (selector.Metric, selector.Attributes["device"], selector.Attributes["direction"]));
        Assert.Equal("eth0", MetricSelectors.Parse("system.network.io", option).Attributes["device"]);
        Assert.Contains(
            "system.disk.io",
            Assert.Throws<UsageError>(() => MetricSelectors.Parse("system.disk.io{sda}", [])).Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public void Status_JSON_has_the_expected_properties_in_order()
    {
        using var json = JsonDocument.Parse(GetStatusJson());
        Assert.Equal(["time", "seed", "nodes"], GetPropertyNames(json.RootElement));
        Assert.Equal(["name", "address", "version"], GetPropertyNames(json.RootElement.GetProperty("seed")));
        var node = json.RootElement.GetProperty("nodes")[0];
        Assert.Equal(
            [
                "name", "id", "address", "state", "since", "reason", "last_sample", "incarnation", "labels", "agent_version", "os",
                "metrics", "availability",
            ],
            GetPropertyNames(node));
        Assert.Equal(
            ["cpu", "mem", "swap", "disk", "rx_bytes_per_s", "tx_bytes_per_s", "read_bytes_per_s", "write_bytes_per_s", "load1", "updates"],
            GetPropertyNames(node.GetProperty("metrics")));
        Assert.Equal(["1h", "24h", "7d", "30d"], GetPropertyNames(node.GetProperty("availability")));
        Assert.Equal("2026-11-21T18:04:02.250Z", json.RootElement.GetProperty("time").GetString());
        Assert.Equal("10.0.0.5:4053", json.RootElement.GetProperty("seed").GetProperty("address").GetString());
    }

    [Fact]
    public void Metrics_are_null_when_missing_or_when_the_node_is_neither_up_nor_suspect()
    {
        using var json = JsonDocument.Parse(GetStatusJson());
        var nodes = json.RootElement.GetProperty("nodes").EnumerateArray().ToDictionary(n => n.GetProperty("id").GetString()!, n => n);
        Assert.All(nodes["id-5"].GetProperty("metrics").EnumerateObject(), m => Assert.Equal(JsonValueKind.Null, m.Value.ValueKind));
        Assert.Equal(JsonValueKind.Number, nodes["id-7"].GetProperty("metrics").GetProperty("cpu").ValueKind);
        Assert.Equal(JsonValueKind.Null, nodes["id-1"].GetProperty("metrics").GetProperty("swap").ValueKind);
        Assert.Equal(JsonValueKind.Null, nodes["id-1"].GetProperty("availability").GetProperty("30d").ValueKind);
        Assert.Equal(JsonValueKind.Null, nodes["id-15"].GetProperty("last_sample").ValueKind);
    }

    [Fact]
    public void History_JSON_points_contain_time_min_avg_and_max()
    {
        var series = CreateSeries();
        var response = new HistoryAnswer { Node = "web-1", StepMs = 10_000 };
        var text = Json.Serialize(new SeriesDto(response, series));
        Assert.Equal(
            "{\"node\":\"web-1\",\"metric\":\"system.network.io\",\"attributes\":{\"device\":\"eth0\",\"direction\":\"receive\"},"
                + "\"unit\":\"By/s\",\"step_s\":10,\"points\":[[1000,1,1.5,2],[21000,3,3,null]]}",
            text);
    }

    [Fact]
    public void History_CSV_has_a_header_and_one_row_per_point()
    {
        using var output = new StringWriter();
        WriteHistory(new HistoryCsvWriter(output, isMultiSeries: false));
        Assert.Equal("time_ms,min,avg,max\r\n1000,1,1.5,2\r\n21000,3,3,NaN\r\n", output.ToString());
    }

    [Fact]
    public void Multi_series_CSV_includes_node_metric_and_attribute_columns()
    {
        using var output = new StringWriter();
        WriteHistory(new HistoryCsvWriter(output, isMultiSeries: true), "web,\"1\"");
        Assert.Equal(
            "time_ms,node,metric,attributes,min,avg,max\r\n"
            + "1000,\"web,\"\"1\"\"\",system.network.io,device=eth0 direction=receive,1,1.5,2\r\n"
            + "21000,\"web,\"\"1\"\"\",system.network.io,device=eth0 direction=receive,3,3,NaN\r\n",
            output.ToString());
    }

    [Fact]
    public void Paged_history_is_one_JSON_object_or_one_JSON_line_per_page()
    {
        using var output = new StringWriter();
        WriteHistory(new HistoryJsonWriter(output, new MetricSelector()), pageCount: 3);
        using var json = JsonDocument.Parse(output.ToString());
        Assert.Equal(["node", "metric", "attributes", "unit", "step_s", "points"], GetPropertyNames(json.RootElement));
        Assert.Equal(6, json.RootElement.GetProperty("points").GetArrayLength());

        using var lines = new StringWriter();
        WriteHistory(new HistoryJsonLinesWriter(lines), pageCount: 3);
        Assert.Equal(3, lines.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);
    }

    [Fact]
    public void An_oversized_table_is_rejected_with_a_hint_to_use_CSV()
    {
        using var output = new StringWriter();
        var context = CreateContext(output);
        var error = Assert.Throws<UsageError>(() => WriteHistory(new HistoryTableWriter(context), pageCount: 10_001));
        Assert.Contains("--csv", error.Message);
    }

    [Theory]
    [InlineData("web-1", "web-1", true)]
    [InlineData("web-1", "web-*", true)]
    [InlineData("web-1", "db-1,web-*", true)]
    [InlineData("web-1", "*", true)]
    [InlineData("web-1", "DB-1,WEB-*", true)]
    [InlineData("web-1", "eb*", false)]
    [InlineData("web-1", "db-1,", false)]
    public void Selects_nodes_by_name_or_pattern(string name, string pattern, bool expected) =>
        Assert.Equal(expected, HistoryCommand.MatchesPattern(name, pattern));

    [Fact]
    public void Node_lookup_is_case_insensitive_and_prefers_an_exact_match()
    {
        var (fleet, frame) = (new FleetState(), SampleFleet.CreateFrame(2));
        (frame.Nodes[0].Identity.Name, frame.Nodes[1].Identity.Name) = ("WEB-1", "web-1");
        fleet.Apply(frame);
        Assert.Equal(["WEB-1", "web-1", "WEB-1"], new[] { "WEB-1", "web-1", "Web-1" }.Select(name => fleet.FindByName(name)!.Name));
    }

    [Fact]
    public void Top_results_serialize_as_one_JSON_object()
    {
        var query = new TopQuery { Selector = CreateSeries().Selector, By = TopBy.Max };
        var response = new TopAnswer { FromMs = 1000, ToMs = 61_000, StepMs = 1000, Unit = "By/s", Nodes = 3, NodesWithout = 1 };
        response.Entries.Add(new TopEntry { NodeId = "id-1", Node = "web-1", Mean = 1.5, Min = 1, Max = 2, Last = 1, MaxMs = 5000 });
        var text = Json.Serialize(new TopDto(query, response));
        Assert.Equal(
            "{\"metric\":\"system.network.io\",\"attributes\":{\"device\":\"eth0\",\"direction\":\"receive\"},\"unit\":\"By/s\","
            + "\"from\":\"1970-01-01T00:00:01.000Z\",\"to\":\"1970-01-01T00:01:01.000Z\",\"step_s\":1,\"by\":\"max\",\"lowest\":false,"
            + "\"nodes\":3,\"nodes_without\":1,\"nodes_failed\":0,"
            + "\"entries\":[{\"node\":\"web-1\",\"id\":\"id-1\",\"mean\":1.5,\"min\":1,\"max\":2,"
            + "\"max_time\":\"1970-01-01T00:00:05.000Z\",\"last\":1}]}",
            text);
    }

    [Fact]
    public void An_event_serializes_as_one_line_with_control_characters_escaped()
    {
        var line = new EventLine(1_000, "id", "evil\u001b\n", AvailabilityUp, AvailabilitySuspect, "connection \"lost\"", IsRejected: false);
        Assert.Equal(
            "{\"time\":\"1970-01-01T00:00:01.000Z\",\"node\":\"evil\\u001B\\n\",\"from\":\"up\",\"to\":\"suspect\",\"reason\":\"connection "
                + "\\\"lost\\\"\"}",
            Json.Serialize(new EventDto(line)));
    }

    [Fact]
    public void Check_events_are_merged_with_node_events_and_flagged()
    {
        var response = new EventsAnswer
        {
            Transitions = { new StateChanged { NodeId = "id", Name = "web", TimeMs = 2_000, To = AvailabilityUp } },
            Services =
            {
                new StateChanged
                {
                    NodeId = "shop",
                    Name = "shop",
                    TimeMs = 1_000,
                    From = AvailabilityUp,
                    To = AvailabilityDown,
                    Reason = "refused",
                },
            },
        };
        Assert.Equal(
            [
                "{\"time\":\"1970-01-01T00:00:01.000Z\",\"node\":\"shop\",\"from\":\"up\",\"to\":\"down\","
                    + "\"reason\":\"refused\",\"service\":true}",
                "{\"time\":\"1970-01-01T00:00:02.000Z\",\"node\":\"web\",\"from\":\"none\",\"to\":\"up\",\"reason\":\"\"}",
            ],
            new EventLog().Append(response).Select(line => Json.Serialize(new EventDto(line))));
    }

    [Fact]
    public void Piped_status_output_is_plain_text_without_escape_sequences()
    {
        using var output = new StringWriter();
        var context = CreateContext(output);
        var fleet = new FleetState();
        fleet.Apply(SampleFleet.CreateFrame(26));
        ReportTables.WriteStatus(context, fleet, new Clock(context.Time));

        var lines = output.ToString().Split(Environment.NewLine);
        Assert.StartsWith("NODE ", lines[0]);
        Assert.Contains(
            lines,
            l => l.StartsWith("gpu-a005.hall1", StringComparison.Ordinal) && l.Contains("no heartbeat for 20 s", StringComparison.Ordinal));
        Assert.DoesNotContain(output.ToString(), c => c == '\u001b');
        Assert.StartsWith("seed seed-1: 1 joining, 19 up", lines[^2]);
    }

    [Fact]
    public void Status_includes_the_cluster_membership_state_of_each_member()
    {
        using var output = new StringWriter();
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

        ReportTables.WriteStatus(context, fleet, new Clock(context.Time));
        Assert.Contains("up agent, unreachable", output.ToString(), StringComparison.Ordinal);
        Assert.Contains(
            "cluster member without a node: akka.ssl.tcp://clustermonitor@10.0.0.9:1 joining agent",
            output.ToString(),
            StringComparison.Ordinal);

        using var json = JsonDocument.Parse(Json.Serialize(new FleetDto(fleet)));
        Assert.Equal(
            "{\"address\":\"10.0.0.5:4053\",\"status\":\"up\",\"roles\":[\"agent\"],\"reachable\":false}",
            json.RootElement.GetProperty("members")[0].GetRawText());
    }

    [Theory]
    [InlineData(3600, 10)]
    [InlineData(86_400, 60)]
    [InlineData(30 * 86_400, 1800)]
    [InlineData(3650.0 * 86_400, 604_800)]
    public void The_default_step_grows_with_the_time_range(double seconds, int step) =>
        Assert.Equal(TimeSpan.FromSeconds(step), HistoryCommand.GetDefaultStep((long)seconds * 1000));

    [Theory]
    [InlineData("120x40", true)]
    [InlineData("1x1", true)]
    [InlineData("0x40", false)]
    [InlineData("120", false)]
    [InlineData("120x40x2", false)]
    [InlineData("-3x4", false)]
    [InlineData("99999x4", false)]
    public void Validates_the_columns_x_rows_size_format(string text, bool isValid) =>
        Assert.Equal(isValid, Record.Exception(() => FrameCommand.ParseSize(text)) is null);

    private static ProgramContext CreateContext(TextWriter output) => new(
        "Tui", output, output, new ManualTimeProvider(SampleFleet.Now), new Random(1), new Dictionary<string, string>(), Terminals.None);

    private static void WriteHistory(IHistoryWriter writer, string node = "web-1", int pageCount = 1)
    {
        for (var i = 0; i < pageCount; i++)
        {
            var page = new HistoryAnswer { Node = node, StepMs = 10_000 };
            page.Series.Add(CreateSeries());
            writer.Write(page);
        }

        writer.Complete();
    }

    private static HistorySeries CreateSeries()
    {
        var series = new HistorySeries { Unit = "By/s", Selector = new MetricSelector { Metric = "system.network.io" } };
        series.Selector.Attributes["direction"] = "receive";
        series.Selector.Attributes["device"] = "eth0";
        series.Add(1000, 1, 1.5, 2);
        series.Add(21_000, 3, 3, double.NaN);
        return series;
    }

    private static string GetStatusJson()
    {
        var fleet = new FleetState();
        fleet.Apply(SampleFleet.CreateFrame(26));
        return Json.Serialize(new FleetDto(fleet));
    }

    private static string[] GetPropertyNames(JsonElement element) => element.EnumerateObject().Select(p => p.Name).ToArray();
}
