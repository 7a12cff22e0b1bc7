using System.Text.Json;
using ClusterMonitor.Hosting;
using ClusterMonitor.Hosting.CommandLine;
using ClusterMonitor.Tui.Commands;

namespace ClusterMonitor.Tui.Tests.Commands;

/// <summary>Tests the CLI output formats. Scripts parse this output, so the formats are a public contract.</summary>
public sealed class CommandOutputTests
{
    [Fact]
    public void History_CSV_has_a_header_and_one_row_per_point()
    {
        using var output = new StringWriter { NewLine = "\n" };
        WriteHistory(new HistoryCsvWriter(output, isMultiSeries: false));
        Assert.Equal("time_ms,min,avg,max\r\n1000,1,1.5,2\r\n21000,3,3,NaN\r\n", output.ToString());
    }

    [Fact]
    public void Multi_series_CSV_includes_node_metric_and_attribute_columns()
    {
        using var output = new StringWriter { NewLine = "\n" };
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
        using var output = new StringWriter { NewLine = "\n" };
        WriteHistory(new HistoryJsonWriter(output, new MetricSelector()), pageCount: 3);
        using var json = JsonDocument.Parse(output.ToString());
        Assert.Equal(["node", "metric", "attributes", "unit", "step_s", "points"], GetPropertyNames(json.RootElement));
        Assert.Equal(6, json.RootElement.GetProperty("points").GetArrayLength());

        using var lines = new StringWriter { NewLine = "\n" };
        WriteHistory(new HistoryJsonLinesWriter(lines), pageCount: 3);
        Assert.Equal(3, lines.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);
    }

    [Fact]
    public void History_table_prints_large_values_without_an_exponent()
    {
        using var output = new StringWriter { NewLine = "\n" };
        var (context, series) = (CreateContext(output), CreateSeries());
        series.Add(31_000, 999_999.9, 1_003_660, 1_250_000_000);
        MetricTableWriter.WriteHistory(new CommandOutput(context), new HistoryResponse(), series, new Clock(context.Time));
        Assert.Matches("1000000 +1003660 +1250000000", output.ToString());
    }

    [Theory]
    [InlineData("application.up", @" 0 +0\.75 +1\s")]
    [InlineData("system.memory.utilization", @" 0\.0% +75\.0% +100\.0%\s")]
    public void History_and_top_tables_print_only_ratios_as_percentages(string metric, string minMeanMax)
    {
        using var output = new StringWriter { NewLine = "\n" };
        var context = CreateContext(output);
        var series = new HistorySeries { Selector = new MetricSelector { Metric = metric }, Unit = "1" };
        series.Add(1000, 0, 0.75, 1);
        MetricTableWriter.WriteHistory(new CommandOutput(context), new HistoryResponse(), series, new Clock(context.Time));
        Assert.Matches(minMeanMax, output.ToString());

        output.GetStringBuilder().Clear();
        var top = new TopResponse { Unit = "1", Entries = { new TopEntry { Mean = 0.75, Max = 1, Last = 1 } } };
        MetricTableWriter.WriteTop(new CommandOutput(context), new TopQuery { Selector = series.Selector }, top, new Clock(context.Time));
        Assert.Equal(minMeanMax.Contains('%'), output.ToString().Contains('%'));
    }

    [Fact]
    public void An_oversized_table_is_rejected_with_a_hint_to_use_CSV()
    {
        using var output = new StringWriter { NewLine = "\n" };
        var context = CreateContext(output);
        var error = Assert.Throws<UsageError>(() => WriteHistory(new HistoryTableWriter(new CommandOutput(context)), pageCount: 10_001));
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

    [Fact]
    public void History_JSON_lists_the_warnings_of_all_chunks_once()
    {
        using var output = new StringWriter { NewLine = "\n" };
        var writer = new HistoryJsonWriter(output, new MetricSelector());
        writer.Write(new HistoryResponse { Series = { CreateSeries() }, Warnings = { "a" } });
        writer.Write(new HistoryResponse { Warnings = { "a", "b" } });
        writer.Complete();

        Assert.EndsWith("\"step_s\":0,\"points\":[[1000,1,1.5,2],[21000,3,3,null]],\"warnings\":[\"a\",\"b\"]}", output.ToString().Trim());
    }

    private static ProgramContext CreateContext(TextWriter output) => new(
        "Tui",
        output,
        output,
        new ManualTimeProvider(SampleFleet.Now),
        new Random(1),
        new Dictionary<string, string>(),
        TerminalStatus.None);

    private static void WriteHistory(IHistoryWriter writer, string node = "web-1", int pageCount = 1)
    {
        for (var i = 0; i < pageCount; i++)
        {
            var page = new HistoryResponse { Node = node, StepMs = 10_000 };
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

    private static string[] GetPropertyNames(JsonElement element) => element.EnumerateObject().Select(p => p.Name).ToArray();
}
