using System.Runtime.InteropServices;
using ClusterMonitor.Client.Configuration;
using ClusterMonitor.Client.Dtos;
using ClusterMonitor.Seed.Api.Boards;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Tests.Api.Boards;

public sealed class BoardTests
{
    private const long NowMs = 1_800_000_000_000;

    private readonly List<PromQLRequest> _requests = [];
    private readonly ManualTimeProvider _time = new(DateTimeOffset.FromUnixTimeMilliseconds(NowMs));
    private readonly BoardEvaluator _evaluator;

    public BoardTests() =>
        _evaluator = new BoardEvaluator(request => Task.FromResult(Answer(request)), new(), _time, TestFailureLog.Strict);

    [Theory]
    [InlineData("panels = [{ title = a }]", "b.panels[0].query must be set")]
    [InlineData("panels = [{ query = \"sum(\" }]", "b.panels[0].query is invalid")]
    [InlineData("panels = [{ query = up, type = pie }]", "b.panels[0].type")]
    [InlineData("panels = [{ query = up, witdh = 3 }]", "width")]
    [InlineData("panels = [{ queries = [{ query = up }, { query = \"$x\" }] }]", "b.panels[0].queries[1].query is invalid")]
    [InlineData("variables.node { multiple = on }", "set either \"label\"")]
    [InlineData("variables.node { label = node, from = \"sum(up)\" }", "b.variables.node.from is invalid")]
    public void An_invalid_board_is_rejected_with_the_place_of_the_error(string body, string error) =>
        Assert.Contains(error, Assert.Throws<HoconException>(() => Read(body)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("query = load_ratoi", "no node reports the metric \"load_ratoi\"; did you mean load_ratio?")]
    [InlineData("query = mem", "no node reports the metric \"mem\"; did you mean system_memory_utilization_ratio?")]
    [InlineData("query = \"load_ratio{node='$host'}\"", "the board has no variable $host")]
    [InlineData("query = load_ratio, unit = \"%\"", "load_ratio is a ratio, so the unit % shows 50% as 0.5 %; use the unit percent")]
    [InlineData("query = load_ratio, unit = percent, warning = 0.8, critical = 150%", "")]
    [InlineData("query = \"load_ratio * 100\", unit = \"%\", warning = 80", "")]
    [InlineData("query = \"load_$kind\"", "")]
    [InlineData("type = heading", "")]
    public void A_likely_mistake_causes_a_warning(string panel, string warning)
    {
        var body = HoconReader.Read($$"""variables.kind.values = [a], panels = [{ {{panel}} }]""", "board");

        Assert.Equal(warning, string.Join('\n', BoardWarnings.Find("b", body, new HashSet<string> { "load_ratio" })));
    }

    [Theory]
    [InlineData("{node}")]
    [InlineData("{{node}}")]
    [InlineData("{{ node }}")]
    public async Task A_legend_can_have_single_or_double_braces(string legend) => Assert.Equal(
        "web-1", (await EvaluateAsync($$"""panels = [{ query = one, legend = "{{legend}}" }]""")).Panels[0].Data.Series.Single().Name);

    [Fact]
    public void Too_many_panels_are_rejected_with_the_limit() => Assert.Contains(
        "limit of 250",
        Assert.Throws<HoconException>(() => Read($"panels = [{string.Join(',', Enumerable.Repeat("{ query = up }", 251))}]")).Message,
        StringComparison.Ordinal);

    [Theory]
    [InlineData("a.b")]
    [InlineData("x'} or up{a='")]
    [InlineData("\"$node\\ (1|2)\n")]
    public void A_value_matches_only_itself(string value)
    {
        var template = new QueryTemplate(1000, 1000);
        template.Add(new VariableDefinition("one", "node", "", [], [], IsMultiple: false), [value]);
        template.Add(new VariableDefinition("many", "node", "", [], [], IsMultiple: true), [value, "other"]);

        var matchers = PromQLQuery.ParseSelector(template.Expand("{a='$one', b=~\"${many}\", c=~'$one', d=`$one`, e=~`$many`}"));
        Assert.Equal(5, matchers.Length);
        Assert.All(matchers, matcher => Assert.Equal((true, false), (matcher.Matches(value), matcher.Matches("axb"))));
    }

    [Fact]
    public async Task Many_series_become_eight_lines_and_a_band()
    {
        var data = (await EvaluateAsync("panels = [{ query = twelve, unit = bytes }]")).Panels[0].Data;

        Assert.Equal([.. Enumerable.Range(5, 8).Select(i => $"web-{i}"), "4 others"], data.Series.Select(series => series.Name));
        Assert.Equal((1, 2.5, 4), (data.Series[8].Min[^1], data.Series[8].Values[^1], data.Series[8].Max[^1]));
        Assert.Equal(("12 B", double.NaN), (data.Series[7].Text, data.Series[7].Values[0]));
    }

    [Theory]
    [InlineData("any", ".*")]
    [InlineData("nonempty", ".+")]
    [InlineData("listed", "web-2|web-10")]
    public async Task All_values_can_be_limited_to_the_options(string all, string pattern)
    {
        await EvaluateAsync($$"""variables.n { label = node, multiple = on, all = {{all}} }, panels = [{ query = "one{node=~'$n'}" }]""");

        Assert.Equal($"one{{node=~'{pattern}'}}", _requests[^1].Expression);
    }

    [Fact]
    public void A_line_keeps_its_color_in_later_panels()
    {
        var colors = new LineColors();
        PanelData Create(string names) => new() { Series = { names.Split(' ').Select(name => new PanelSeries { Name = name }) } };

        Assert.Empty(colors.Apply(Create("a b c")).Colors);
        Assert.Equal([1, 2, 0], colors.Apply(Create("b c d")).Colors);
        Assert.Equal([2, 0, 1], colors.Apply(Create("c a d")).Colors);
    }

    [Theory]
    [InlineData("mean", 4)]
    [InlineData("sum", 12)]
    [InlineData("min", 1)]
    [InlineData("max", 8)]
    public async Task A_reducer_covers_the_range_and_ignores_gaps(string reducer, double expected)
    {
        var frame = await EvaluateAsync($"panels = [{{ type = value, query = sparse, reduce = {reducer}, note = approximate }}]");

        Assert.Equal([expected], frame.Panels[0].Data.Series.Single().Values);
        Assert.Equal(["approximate"], frame.Panels[0].Data.Warnings);
    }

    [Fact]
    public async Task The_last_known_value_of_an_ended_series_is_shown_with_its_age()
    {
        var frame = await EvaluateAsync("panels = [{ type = value, query = ended, reduce = last-known }]");

        Assert.Equal([3.0], frame.Panels[0].Data.Series.Single().Values);
        Assert.Equal(["shows the last known value of a series that ended 15s earlier"], frame.Panels[0].Data.Warnings);
    }

    [Fact]
    public async Task The_last_known_value_of_a_live_series_is_newer_than_the_last_step()
    {
        _time.Advance(TimeSpan.FromSeconds(10));

        var frame = await EvaluateAsync("panels = [{ type = value, query = seconds, reduce = last-known }]");

        Assert.Equal([10.0], frame.Panels[0].Data.Series.Single().Values);
        Assert.Empty(frame.Panels[0].Data.Warnings);
    }

    [Fact]
    public async Task The_windows_of_a_sum_cover_the_range_once()
    {
        await EvaluateAsync("""panels = [{ type = value, query = "increase(a[$__interval]) / $__interval_s", reduce = sum }]""");

        var request = Assert.Single(_requests);
        Assert.Equal("increase(a[60s, polls=1]) / 60", request.Expression);
        Assert.Equal((NowMs - 3_540_000, NowMs, 60_000), (request.StartMs, request.EndMs, request.StepMs));
    }

    [Fact]
    public async Task A_stack_keeps_its_total()
    {
        var frame = await EvaluateAsync("panels = [{ query = twelve, stacked = on }]");

        Assert.Equal(78, frame.Panels[0].Data.Series.Sum(series => series.Values[^1]));
    }

    [Fact]
    public async Task A_failing_panel_leaves_the_others_alone()
    {
        var frame = await EvaluateAsync("panels = [{ query = failing }, { type = bars, query = twelve, warning = 11, critical = 12 }]");

        Assert.Equal("too many samples", frame.Panels[0].Data.Error);
        Assert.Equal(["critical", "warning", ""], frame.Panels[1].Data.Series.Take(3).Select(series => series.Level));
    }

    [Theory]
    [InlineData(1000, 1)]
    [InlineData(15, 29)]
    public async Task Long_values_fail_only_the_panel_that_repeats_them_too_often(int references, int queries)
    {
        var repeated = string.Concat(Enumerable.Repeat("$a", references));
        var list = string.Join(',', Enumerable.Repeat($$"""{ query = "one{a='{{repeated}}'}" }""", queries));
        var board = Read($$"""
            variables.a.values = [x]
            panels = [{ title = "{{repeated}}", queries = [{{list}}] }, { query = one }]
            """);
        var query = CreateQuery(board, scope: null);
        query.Variables.Add(new BoardVariable { Name = "a", Selected = { new string('x', 25_000) } });

        var panels = (await _evaluator.EvaluateAsync(board, query)).Panels;

        Assert.StartsWith("the values of the variables exceed", panels[0].Data.Error, StringComparison.Ordinal);
        Assert.InRange(panels[0].Title.Length, 1, 1000);
        Assert.Single(panels[1].Data.Series);
    }

    [Theory]
    [InlineData("any", 0)]
    [InlineData("listed", 1)]
    public async Task A_panel_warns_if_all_values_are_only_the_first_options(string all, int expectedWarnings)
    {
        var frame = await EvaluateAsync(
            $$"""variables.n { label = many, multiple = on, all = {{all}} }, panels = [{ query = "one{many=~'$n'}" }]""");

        Assert.Equal(expectedWarnings, frame.Panels[0].Data.Warnings.Count);
    }

    [Fact]
    public async Task A_table_joins_its_queries_by_their_labels()
    {
        var data = (await EvaluateAsync("""
            panels = [{ type = table, queries = [{ query = twelve, legend = Used, unit = bytes }, { query = one, legend = Up }] }]
            """)).Panels[0].Data;

        Assert.Equal(["node", "Used", "Up"], data.Columns);
        Assert.Equal(["web-12 12 B -", "web-1 1 B 1"], new[] { data.Rows[0], data.Rows[^1] }.Select(row => string.Join(' ', row.Cells)));
    }

    [Fact]
    public async Task Viewers_share_results_only_within_the_same_scope_and_step()
    {
        var board = Read("""
            variables.node.label = node
            panels = [{ query = "one{node='$node'}" }]
            """);
        var scope = new ResolvedScope();
        foreach (var (viewerScope, delayMs) in new[] { (null, 0), (null, 1000), (scope, 0), (null, 15_000) })
        {
            _time.Advance(TimeSpan.FromMilliseconds(delayMs));
            await _evaluator.EvaluateAsync(board, CreateQuery(board, viewerScope));
        }

        var evaluated = _requests.FindAll(request => request.Operation == PromQLOperation.Evaluate);
        Assert.Equal([null, scope, null], evaluated.Select(request => request.Scope));
        Assert.All(evaluated, request => Assert.Equal(("one{node='web-2'}", 15_000), (request.Expression, request.StepMs)));
        Assert.Contains(_requests, request => request.Operation == PromQLOperation.LabelValues && request.Scope is not null);
    }

    [Fact]
    public async Task An_exception_affects_only_its_panel()
    {
        List<string> log = [];
        var evaluator = new BoardEvaluator(request => Task.FromResult(Answer(request)), new(), _time, new FailureLog(log.Add));
        var board = Read("panels = [{ title = a, query = malformed }, { query = one }]");

        var frame = await evaluator.EvaluateAsync(board, CreateQuery(board, scope: null));

        Assert.StartsWith("internal error", frame.Panels[0].Data.Error, StringComparison.Ordinal);
        Assert.Single(frame.Panels[1].Data.Series);
        Assert.Contains("panel a", Assert.Single(log), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Every_panel_type_accepts_extreme_values()
    {
        foreach (var type in BoardFormat.Types.Where(type => type != BoardFormat.Heading))
        {
            var frame = await EvaluateAsync($"panels = [{{ type = {type}, query = extreme, unit = seconds }}]");

            Assert.Empty(frame.Panels[0].Data.Error);
            Assert.Contains("web-", JsonSerializer.Serialize(PanelDataDto.From(frame.Panels[0].Data)), StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("web-1", "web-2")]
    [InlineData("web-10", "web-10")]
    public async Task A_selection_follows_a_rename_unless_a_node_has_the_name(string selected, string expected)
    {
        var evaluator = new BoardEvaluator(request => Task.FromResult(Answer(request)), new(), _time, TestFailureLog.Strict)
        {
            FindRenamedNode = _ => "web-2",
        };
        var board = Read("variables.node.label = node, panels = []");
        var query = new BoardQuery(CreateQuery(board, scope: null));
        query.Variables.Add(new BoardVariable { Name = "node", Selected = { selected } });

        Assert.Equal([expected], (await evaluator.EvaluateAsync(board, query)).Variables[0].Selected);
    }

    [Fact]
    public async Task A_current_value_does_not_lag_in_a_long_range()
    {
        _time.Advance(TimeSpan.FromSeconds(21));
        var board = Read("panels = [{ type = value, query = seconds }]");

        var frame = await _evaluator.EvaluateAsync(board, new BoardQuery(CreateQuery(board, scope: null)) { FromMs = NowMs / 10 * 9 });

        Assert.Equal((21, 5_000), (frame.Panels[0].Data.Series[0].Values[0], frame.RefreshMs));
    }

    [Theory]
    [InlineData(43_200, 28, 43)]
    [InlineData(43_200, 1_440, 4_320)]
    [InlineData(43_200, 5_000, 43_200)]
    [InlineData(60, 1, 60)]
    public async Task A_long_range_is_shortened_on_a_new_installation(long rangeMinutes, long ageMinutes, long expectedMinutes)
    {
        var first = new StateChanged { TimeMs = NowMs - (ageMinutes * 60_000) };
        var none = new EventsResponse();
        var fitter = new BoardRangeFitter(
            query => Task.FromResult<object>(first.TimeMs < query.ToMs ? new EventsResponse { Transitions = { first } } : none));

        Assert.Equal(expectedMinutes, await fitter.FitAsync(NowMs - (rangeMinutes * 60_000), NowMs) / 60_000);
    }

    private static Board Read(string body) => Board.Read("b", HoconReader.Read(body, "board"), validate: true);

    private Task<BoardFrame> EvaluateAsync(string body) => _evaluator.EvaluateAsync(Read(body), CreateQuery(Read(body), scope: null));

    private BoardQuery CreateQuery(Board board, ResolvedScope? scope) => new()
    {
        FromMs = _time.GetUtcNow().AddHours(-1).ToUnixTimeMilliseconds(),
        ToMs = _time.GetUtcNow().ToUnixTimeMilliseconds(),
        Points = BoardFormat.Points,
        Panels = { Enumerable.Range(0, board.Panels.Length) },
        Scope = scope,
    };

    /// <summary>Node <c>web-N</c> has the value N at the end of the range.</summary>
    private PromQLResult Answer(PromQLRequest request)
    {
        if (request.Operation == PromQLOperation.Batch)
        {
            return new PromQLResult { Batch = { request.Batch.Select(Answer) } };
        }

        lock (_requests)
        {
            _requests.Add(request);
        }

        if (request.Expression == "malformed")
        {
            return new PromQLResult { Series = { new PromQLSeries(CreateSeries(1)) { TimesMs = ByteString.Empty } } };
        }

        if (request.Expression == "seconds")
        {
            var elapsed = BitConverter.GetBytes((request.EndMs - NowMs) / 1000.0);
            return new PromQLResult { Series = { new PromQLSeries(CreateSeries(1)) { Values = ByteString.CopyFrom(elapsed) } } };
        }

        if (request is { Expression: "ended", StepMs: 0 })
        {
            return new PromQLResult();
        }

        if (request.Expression is "sparse" or "ended")
        {
            long[] times = [request.StartMs, request.StartMs + (5 * request.StepMs), request.EndMs - request.StepMs];
            var sparse = new PromQLSeries
            {
                TimesMs = ByteString.CopyFrom(MemoryMarshal.AsBytes<long>(times)),
                Values = ByteString.CopyFrom(MemoryMarshal.AsBytes<double>([8, 1, 3])),
            };
            return new PromQLResult { Series = { sparse } };
        }

        if (request.Expression == "extreme")
        {
            var series = ExtremeValues.All.Select((value, i) =>
                new PromQLSeries(CreateSeries(i)) { Values = ByteString.CopyFrom(BitConverter.GetBytes(value)) });
            return new PromQLResult { Series = { series } };
        }

        return request.Label == "many" ? new PromQLResult { Strings = { Enumerable.Range(0, (int)request.Limit).Select(i => $"v{i}") } }
            : request.Operation == PromQLOperation.LabelValues ? new PromQLResult { Strings = { "web-10", "web-2" } }
            : request.Expression == "failing" ? new PromQLResult { Error = new PromQLError { Text = "too many samples" } }
            : new PromQLResult { Series = { Enumerable.Range(1, request.Expression == "twelve" ? 12 : 1).Select(CreateSeries) } };

        PromQLSeries CreateSeries(int number) => new()
        {
            Labels = { "dc", $"dc-{number % 2}", "instance", $"web-{number}", "node", $"web-{number}" },
            TimesMs = ByteString.CopyFrom(MemoryMarshal.AsBytes<long>([request.EndMs])),
            Values = ByteString.CopyFrom(MemoryMarshal.AsBytes<double>([number])),
        };
    }
}
