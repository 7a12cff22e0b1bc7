using System.Text.Json;

namespace ClusterMonitor.Client.Tests.Dtos;

/// <summary>Scripts parse the JSON output, so its format is a public contract.</summary>
public sealed class JsonOutputTests
{
    [Fact]
    public void Status_JSON_has_the_expected_properties_in_order()
    {
        using var json = JsonDocument.Parse(GetStatusJson());
        Assert.Equal(["time", "seed", "nodes"], GetPropertyNames(json.RootElement));
        Assert.Equal(["name", "address", "version"], GetPropertyNames(json.RootElement.GetProperty("seed")));
        var node = json.RootElement.GetProperty("nodes")[0];
        Assert.Equal(
            [
                "name", "id", "address", "state", "since", "state_start", "reason", "maintenance_until", "last_sample", "incarnation",
                "labels", "agent_version", "os", "kernel", "cores", "memory_bytes", "reboot_required", "ephemeral", "pool",
                "metrics", "availability", "unobserved",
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
        var response = new HistoryResponse { Node = "web-1", StepMs = 10_000 };
        var text = Json.Serialize(new SeriesDto(response, series));
        Assert.Equal(
            "{\"node\":\"web-1\",\"metric\":\"system.network.io\",\"attributes\":{\"device\":\"eth0\",\"direction\":\"receive\"},"
                + "\"unit\":\"By/s\",\"step_s\":10,\"points\":[[1000,1,1.5,2],[21000,3,3,null]]}",
            text);
    }

    [Fact]
    public void History_JSON_points_have_the_standard_number_format()
    {
        var random = new Random(1);
        double[] values =
        [
            0, -0.0, 1, -1, 0.1 + 0.2, 0.0001, 0.00009, 0.000101, 999_999_999.999999, 1e9 + 0.5, 1e15 - 1, 1e15, 1e21, double.Epsilon,
            double.MinValue, double.NaN, double.NegativeInfinity, double.PositiveInfinity,
            .. Enumerable.Range(0, 20_000).Select(_ => (random.NextInt64() >> random.Next(63)) / Math.Pow(10, random.Next(9))),
            .. Enumerable.Range(0, 2_000).Select(_ => BitConverter.Int64BitsToDouble(random.NextInt64(long.MinValue, long.MaxValue))),
        ];
        var series = new HistorySeries();
        var expected = new List<double?[]>();
        foreach (var (index, mean) in values.Index())
        {
            var (min, max) = (index % 2 == 0 ? mean : -1.5, index % 3 == 0 ? mean : values[random.Next(values.Length)]);
            series.Add(1_800_000_000_000 + index, min, mean, max);
            expected.Add([1_800_000_000_000 + index, Json.FiniteOrNull(min), Json.FiniteOrNull(mean), Json.FiniteOrNull(max)]);
        }

        Assert.Equal(JsonSerializer.Serialize(expected), Json.Serialize(new SeriesPointsDto(series)));
        Assert.Equal("[]", Json.Serialize(new SeriesPointsDto(new HistorySeries())));
    }

    [Fact]
    public void History_JSON_points_with_repeated_values_are_written_in_full()
    {
        var random = new Random(1);
        double[] values = [0, -0.0, 1, 0.1 + 0.2, double.MinValue];
        var series = new HistorySeries();
        var expected = new List<double[]>();
        for (var time = 0; time < 2_000; time++)
        {
            var value = time == 0 ? 0 : values[random.Next(values.Length)];
            series.Add(time, value, value, value);
            expected.Add([time, value, value, value]);
        }

        Assert.Empty(series.Spread);
        Assert.Equal(JsonSerializer.Serialize(expected), Json.Serialize(new SeriesPointsDto(series)));
    }

    [Fact]
    public void Top_results_serialize_as_one_JSON_object()
    {
        var query = new TopQuery { Selector = CreateSeries().Selector, By = TopBy.Max };
        var response = new TopResponse { FromMs = 1000, ToMs = 61_000, StepMs = 1000, Unit = "By/s", Nodes = 3, NodesWithout = 1 };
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
        var line = new EventLine(
            1_000, "id", "evil\u001b\n", AvailabilityUp, AvailabilitySuspect, "connection \"lost\"", IsRejected: false);
        Assert.Equal(
            "{\"time\":\"1970-01-01T00:00:01.000Z\",\"node\":\"evil\\u001B\\n\",\"from\":\"up\",\"to\":\"suspect\",\"reason\":\"connection "
                + "\\\"lost\\\"\"}",
            Json.Serialize(new EventDto(line)));
    }

    [Fact]
    public void Check_events_are_merged_with_node_events_and_flagged()
    {
        var response = new EventsResponse
        {
            Transitions = { new StateChanged { NodeId = "id", Name = "web", TimeMs = 2_000, To = AvailabilityUp } },
            Checks =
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

    private static string GetStatusJson()
    {
        var fleet = new FleetState();
        fleet.Apply(SampleFleet.CreateFrame(26));
        return Json.Serialize(new FleetDto(fleet));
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

    private static string[] GetPropertyNames(JsonElement element) => element.EnumerateObject().Select(p => p.Name).ToArray();
}
