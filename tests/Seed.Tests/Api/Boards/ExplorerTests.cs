using System.Runtime.InteropServices;
using ClusterMonitor.Client.Configuration;
using ClusterMonitor.Seed.Api.Boards;
using ClusterMonitor.Seed.Api.Boards.Explorer;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Tests.Api.Boards;

public sealed class ExplorerTests
{
    private const long NowMs = 1_800_000_000_000;
    private const long DayMs = 86_400_000;

    private readonly List<PromQLRequest> _requests = [];
    private readonly MetricExplorer _explorer;
    private long _firstSampleMs;

    public ExplorerTests()
    {
        var time = new ManualTimeProvider(DateTimeOffset.FromUnixTimeMilliseconds(NowMs));
        _explorer = new MetricExplorer(new BoardEvaluator(AnswerAsync, new(), time, TestFailureLog.Strict), AnswerAsync, time);
    }

    [Theory]
    [InlineData("nginx.requests", "role=web", "sum by dc", """sum by (dc) (rate(nginx_requests_total{role="web"}[$__rate_interval]))""")]
    [InlineData("shop_queue", "web-*, a.b !web-3", "", """shop_queue{node=~"web-.*|a\\.b", node!="web-3"}""")]
    [InlineData("shop_queue{code=5*}", "role!=db", "average", """avg(shop_queue{role!="db", code=~"5.*"})""")]
    [InlineData("rx", "WEB-1", "max", """max(system_network_io_bytes_per_second{node=~"(?i)WEB-1", direction="receive"})""")]
    [InlineData("system.cpu.utilization", "", "sum", "sum(system_cpu_utilization_ratio)")]
    [InlineData("shop_queue", "", "AVG By (Zone)", "avg by (Zone) (shop_queue)")]
    [InlineData("shop_queue", "site=\"New York, NY\" web-1", "", """shop_queue{site="New York, NY", node="web-1"}""")]
    [InlineData("mem", "a\"}or{b", "", """system_memory_utilization_ratio{node="a\"}or{b"}""")]
    public async Task The_choices_become_a_query(string metric, string nodes, string combine, string expected)
    {
        var frame = await EvaluateAsync(new() { Metric = metric, Nodes = nodes, Combine = combine });

        var chart = frame.Explorer.Charts.Single();
        Assert.Equal(expected, chart.Query);
        Assert.Single(PromQLQuery.Parse(chart.RuleQuery).GetSelectors(QueryRange.At(0)));
    }

    [Theory]
    [InlineData("program", "{node=\"web-1\"}")]
    [InlineData("program python3 a=b.py", "{node=\"web-1\", program=\"python3 a=b.py\"}")]
    [InlineData("program !a,{b}*", "{node=\"web-1\", program=\"_a__b__\"}")]
    [InlineData("program a b.py{user=bob}", "{node=\"web-1\", program=\"a b.py\", user=\"bob\"}")]
    [InlineData("program a{account=ann}", "{node=\"web-1\", program=\"a\", user=\"ann\"}")]
    [InlineData("program a{account=www-data}", "{node=\"web-1\", program=\"a\", user=\"\"}")]
    [InlineData("program a{user=(system)}", "{node=\"web-1\", program=\"a\", user=\"\"}")]
    public async Task A_program_has_charts_for_memory_and_cpu(string metric, string matchers)
    {
        var frame = await EvaluateAsync(new() { Metric = metric, Nodes = "web-1" });

        Assert.Equal([$"program_memory_usage{matchers}", $"program_cpu_usage{matchers}"], frame.Explorer.Charts.Select(c => c.Query));
    }

    [Theory]
    [InlineData("user", "")]
    [InlineData("user ann", "{user=\"ann\"}")]
    public async Task A_user_has_charts_for_memory_and_cpu(string metric, string matchers)
    {
        var frame = await EvaluateAsync(new() { Metric = metric });

        Assert.Equal([$"user_memory_usage{matchers}", $"user_cpu_usage{matchers}"], frame.Explorer.Charts.Select(c => c.Query));
    }

    [Theory]
    [InlineData("program pool", true)]
    [InlineData("program single", false)]
    public async Task The_memory_chart_of_a_program_says_if_it_is_an_estimate(string metric, bool isEstimate)
    {
        var frame = await EvaluateAsync(new() { Metric = metric });

        Assert.Equal(
            [isEstimate, false],
            frame.Panels.Select(panel => panel.Data.Warnings.Any(text => text.Contains("estimate", StringComparison.Ordinal))));
    }

    [Fact]
    public void The_last_memory_value_of_an_exited_program_is_not_zero()
    {
        var series = new PanelSeries { Values = { 5e6, 0, double.NaN } };

        ProgramCharts.RemoveExitReadings(series, "By");

        Assert.Equal([5e6, double.NaN, double.NaN], series.Values);
    }

    [Theory]
    [InlineData("nginx.request", "", "did you mean nginx.requests?")]
    [InlineData("shop_queue{code}", "", "use KEY=VALUE")]
    [InlineData("rate(shop_queue{code=\"5\"}[1m])", "", "enter PromQL as the query")]
    [InlineData("cpu", "median", "use each, sum, average, max or min")]
    public async Task An_invalid_choice_is_rejected_with_the_fix(string metric, string combine, string error) => Assert.Contains(
        error,
        (await Assert.ThrowsAnyAsync<UserError>(() => EvaluateAsync(new() { Metric = metric, Combine = combine }))).Message,
        StringComparison.Ordinal);

    [Theory]
    [InlineData(NowMs - 60_000, "", NowMs - 61_000)]
    [InlineData(NowMs - DayMs, "", 0)]
    [InlineData(NowMs - 60_000, "shop_queue > 0", 0)]
    public async Task The_start_of_a_new_metric_is_reported(long firstSampleMs, string expression, long expected)
    {
        _firstSampleMs = firstSampleMs;

        Assert.Equal(expected, (await EvaluateAsync(new() { Metric = "shop_queue", Expression = expression })).Explorer.FirstSampleMs);
    }

    [Theory]
    [InlineData(1, 30, "2m")]
    [InlineData(7, 1, "10m")]
    [InlineData(299, 30, "8h")]
    public async Task A_line_that_is_too_short_to_read_is_shown_in_a_shorter_range(int ageMinutes, int rangeDays, string expected)
    {
        _firstSampleMs = NowMs - (ageMinutes * 60_000);

        var frame = await _explorer.EvaluateAsync(
            new BoardQuery { Explorer = new() { Metric = "cpu" }, FromMs = NowMs - (rangeDays * DayMs), ToMs = NowMs, Points = 300 });

        Assert.Equal([$"showing only the last {expected}, because there is no earlier data"], frame.Panels[0].Data.Warnings);
        Assert.InRange(frame.Explorer.FirstSampleMs, NowMs - frame.Explorer.ShortenedRangeMs, _firstSampleMs);
        Assert.Equal(12, frame.Panels[0].Data.Series[7].Values[^1]);
    }

    [Theory]
    [InlineData(NowMs - (3 * DayMs), true)]
    [InlineData(long.MaxValue, false)]
    public async Task A_long_range_is_kept_if_it_has_data_or_a_shorter_one_has_none(long firstSampleMs, bool hasData)
    {
        _firstSampleMs = firstSampleMs;

        var frame = await _explorer.EvaluateAsync(
            new BoardQuery { Explorer = new() { Metric = "cpu" }, FromMs = NowMs - (30 * DayMs), ToMs = NowMs, Points = 300 });

        Assert.Equal((0, DayMs / 4), (frame.Explorer.ShortenedRangeMs, frame.StepMs));
        Assert.Equal(hasData ? [] : ["no selected node has reported cpu in this time range"], frame.Panels[0].Data.Warnings);
    }

    [Fact]
    public async Task The_query_for_a_rule_averages_a_gauge_even_if_the_chart_does_not()
    {
        var chart = (await EvaluateAsync(new() { Metric = "shop_queue" })).Explorer.Charts[0];

        Assert.Equal(("shop_queue", "avg_over_time(shop_queue[5m])", "24"), (chart.Query, chart.RuleQuery, chart.Threshold));
    }

    [Fact]
    public async Task Misspelled_nodes_and_labels_are_reported() => Assert.Equal(
        ["no node matches wbe-*", "cpu has no label rol; did you mean role?"],
        (await EvaluateAsync(new() { Metric = "cpu", Nodes = "web-1 wbe-*", Combine = "sum by rol" })).Panels[0].Data.Warnings);

    [Theory]
    [InlineData("topk(3, sum by (dc) (rate(nginx_requests_total{a=\"b/c\"}[5m])))", "/s")]
    [InlineData("nginx_requests_total", "")]
    [InlineData("max(system_cpu_utilization_ratio)", "1")]
    [InlineData("count(system_cpu_utilization_ratio)", "")]
    [InlineData("system_cpu_utilization_ratio * 100", "")]
    public async Task An_expression_keeps_the_unit_only_without_arithmetic(string expression, string unit) =>
        Assert.Equal(unit, (await EvaluateAsync(new() { Expression = expression })).Panels[0].Unit);

    [Fact]
    public async Task Each_line_is_compared_with_its_own_past_even_if_it_was_not_among_the_highest()
    {
        var data = (await EvaluateAsync(new() { Metric = "shop_queue", OffsetMs = 7 * DayMs })).Panels[0].Data;

        Assert.Equal(["series", "last", "mean", "max", "1 week earlier", "change"], data.Columns);
        Assert.Equal(["web-12", "12", "12", "12", "1", "+1100%"], data.Rows[7].Cells);
        Assert.Equal(data.Series[7].Values.Select(_ => 1.0), data.Series[7].Earlier);
        Assert.Equal(("4 others", 0), (data.Series[8].Name, data.Series[8].Earlier.Count));
    }

    [Fact]
    public async Task The_CSV_has_all_series_with_local_times_and_no_formulas()
    {
        var rows = (await EvaluateAsync(new() { Metric = "nginx.requests", CsvZone = "Europe/Berlin" })).Explorer.Csv.Split("\r\n");

        Assert.StartsWith("time (Europe/Berlin),\"'=A1,b (/s)\",web-2 (/s),", rows[0], StringComparison.Ordinal);
        Assert.Equal("2027-01-15 09:00:00,1,2,3,4,5,6,7,8,9,10,11,12", rows[^2]);
    }

    [Fact]
    public void The_CSV_tells_the_instances_of_a_repeated_hour_apart()
    {
        var frame = new BoardFrame
        {
            StartMs = new DateTimeOffset(2027, 10, 31, 0, 30, 0, TimeSpan.Zero).ToUnixTimeMilliseconds(),
            StepMs = 3_600_000,
            Panels = { new BoardPanel { Data = new() { Series = { new PanelSeries { Name = "a", Values = { 5, 6 } } } } } },
        };

        Assert.Equal(
            "time (Europe/Berlin),a,UTC offset (hours)\r\n2027-10-31 02:30:00,5,2\r\n2027-10-31 02:30:00,6,1\r\n",
            ExplorerTables.FormatCsv(frame, "Europe/Berlin", earlierName: null));
    }

    [Theory]
    [InlineData("metric", "http req", "nginx.requests")]
    [InlineData("metric", "memory", "mem")]
    [InlineData("nodes", "db-1 !we", "db-1 !web-*")]
    [InlineData("nodes", "rol", "role=web")]
    [InlineData("combine", "max d", "max by dc")]
    [InlineData("query", "sum(rate(nginx.r", "sum(rate(nginx_requests_total")]
    [InlineData("query", "histogram_q", "histogram_quantile(")]
    [InlineData("query", "up{a=\"b\", ro", "up{a=\"b\", role=\"")]
    [InlineData("query", "up{role=\"w", "up{role=\"web\"")]
    [InlineData("query", "sum by (ro", "sum by (role")]
    public async Task The_best_completion_comes_first(string field, string prefix, string expected)
    {
        var result = (await EvaluateAsync(new() { Complete = field, Prefix = prefix })).Explorer;

        Assert.Equal(expected, prefix[..result.CompletionStart] + result.Completions[0].Text);
    }

    [Fact]
    public async Task Every_request_has_the_scope_of_its_viewer()
    {
        var choices = new ExplorerQuery { Metric = "shop_queue", Nodes = "web-*", Combine = "sum by dc", OffsetMs = DayMs };
        await EvaluateAsync(choices);
        var unscopedCount = _requests.Count;
        _requests.Clear();

        await EvaluateAsync(choices, new ResolvedScope());

        Assert.Equal(unscopedCount, _requests.Count);
        Assert.All(_requests, request => Assert.NotNull(request.Scope));
    }

    private PromQLSeries CreateSeries(PromQLRequest request, int number)
    {
        var count = (int)((request.EndMs - request.StartMs) / request.StepMs) + 1;
        var times = Enumerable.Range(0, count).Select(i => request.StartMs + (i * request.StepMs))
            .Where(t => t >= _firstSampleMs).ToArray();
        var values = Enumerable.Repeat<double>(request.EndMs < NowMs - (DayMs / 2) ? 13 - number : number, times.Length).ToArray();
        return new PromQLSeries
        {
            Labels = { "node", number == 1 ? "=A1,b" : $"web-{number}" },
            TimesMs = ByteString.CopyFrom(MemoryMarshal.AsBytes(times.AsSpan())),
            Values = ByteString.CopyFrom(MemoryMarshal.AsBytes(values.AsSpan())),
        };
    }

    [Fact]
    public async Task The_last_value_of_a_long_range_is_not_averaged()
    {
        var query = new BoardQuery { Explorer = new() { Metric = "mem" }, FromMs = NowMs - DayMs, ToMs = NowMs };

        await _explorer.EvaluateAsync(query);

        var last = _requests[^1];
        Assert.Equal(("system_memory_utilization_ratio + 0", NowMs, 1000), (last.Expression, last.EndMs, last.StepMs));
    }

    private Task<BoardFrame> EvaluateAsync(ExplorerQuery choices, ResolvedScope? scope = null) => _explorer.EvaluateAsync(
        new BoardQuery { Explorer = choices, FromMs = NowMs - 300_000, ToMs = NowMs, Points = BoardFormat.Points, Scope = scope });

    /// <summary>Series N has the value N, and had the value 13 - N on earlier days.</summary>
    private Task<PromQLResult> AnswerAsync(PromQLRequest request)
    {
        lock (_requests)
        {
            _requests.Add(request);
        }

        return Task.FromResult(Answer(request));
    }

    private PromQLResult Answer(PromQLRequest request)
    {
        return request.Operation switch
        {
            PromQLOperation.Batch => new PromQLResult { Batch = { request.Batch.Select(Answer) } },
            PromQLOperation.Catalog => List(
                "__name__ nginx_requests_total source nginx.requests type counter",
                "__name__ shop_queue job shop type gauge",
                "__name__ program_memory_usage source program.memory.usage type gauge",
                "__name__ program_cpu_usage source program.cpu.usage type gauge",
                "__name__ user_memory_usage source user.memory.usage type gauge",
                "__name__ user_cpu_usage source user.cpu.usage type gauge"),
            PromQLOperation.LabelNames when request.Selectors[0].Contains("www-data", StringComparison.Ordinal) => new PromQLResult(),
            _ when request.Expression.Contains("estimated{program=\"single", StringComparison.Ordinal) => new(),
            PromQLOperation.Series => List("node web-1 role web", "node web-3 role web"),
            PromQLOperation.LabelNames => new PromQLResult { Strings = { "__name__", "dc", "node", "role" } },
            PromQLOperation.LabelValues => new PromQLResult { Strings = { "db", "web" } },
            _ => request.EndMs < _firstSampleMs
                ? new PromQLResult()
                : new PromQLResult { Series = { Enumerable.Range(1, 12).Select(number => CreateSeries(request, number)) } },
        };

        static PromQLResult List(params string[] series) =>
            new() { Series = { series.Select(labels => new PromQLSeries { Labels = { labels.Split(' ') } }) } };
    }
}
