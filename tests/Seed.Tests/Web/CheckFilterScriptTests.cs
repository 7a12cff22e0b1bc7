using ClusterMonitor.Client.Dtos;
using ClusterMonitor.Client.Fleet;
using Jint;

namespace ClusterMonitor.Seed.Tests.Web;

/// <summary>Verifies that the check filter of the web UI matches the same checks as that of the dashboard and the command line.</summary>
public sealed class CheckFilterScriptTests : IDisposable
{
    private const string TestModule = """
        import { compareChecks, findCheckFilterError, parseCheckFilter } from './js/checks/model.js';
        export const error = (checks, text) => findCheckFilterError(text, JSON.parse(checks)) ?? '';
        export { getLabelTerm } from '../nodes/filter.js';
        export const names = (checks, text) => JSON.parse(checks).filter(parseCheckFilter(text)).map(check => check.name).join(' ');
        export const compare = (...flags) => compareChecks(...flags.map(flag => ({ state: 'up', has_warning: flag, places: [] })));
        """;

    private static readonly CheckInfo[] Checks =
    [
        new() { Name = "c1", Kind = CheckKind.Http, Group = "Web shop", Title = "Front page", Status = new() { State = AvailabilityUp } },
        new()
        {
            Name = "c2",
            Kind = CheckKind.Tcp,
            Group = "Web blog",
            Status = new() { State = AvailabilityUp },
            Locations = { new LocationStatus { Result = LocationResult.Failed } },
        },
        new() { Name = "c3", Kind = CheckKind.Ping, Group = "19\" rack", Status = new() { State = AvailabilityDown, Reason = "lost" } },
        new() { Name = "c4", Kind = CheckKind.Push, Labels = { ["group"] = "jobs" }, Status = new() { State = AvailabilityJoining } },
        new() { Name = "c5", Kind = CheckKind.Dns, Labels = { ["type"] = "mx" }, Status = new() { State = AvailabilityExpectedOff } },
        new() { Name = "c6", Kind = CheckKind.Http, Target = "https://old.example/", Status = CheckFilter.PausedStatus },
    ];

    private readonly Engine _engine = new();

    public CheckFilterScriptTests()
    {
        _engine.Execute("globalThis.Intl = { Collator: class {} };");
        _engine.Modules.Add("./catalog.js", "export const findType = null;");
        WebScriptLoader.AddModule(_engine, "../nodes/filter.js", "js/nodes/filter.js");
        WebScriptLoader.AddModule(_engine, "../lib/patterns.js", "js/lib/patterns.js");
        WebScriptLoader.AddModules(_engine, "js/checks/model.js");
        _engine.Modules.Add("caller", TestModule);
    }

    public void Dispose() => _engine.Dispose();

    [Theory]
    [InlineData("state:up", "c1 c2")]
    [InlineData("state:degraded", "c2")]
    [InlineData("state:pending", "c4")]
    [InlineData("state:joining", "c4")]
    [InlineData("state:maintenance", "c5")]
    [InlineData("state:expected-off", "c5")]
    [InlineData("STATE:P", "c4 c6")]
    [InlineData("up", "c1 c2")]
    [InlineData("degraded", "c2")]
    [InlineData("expected", "c5")]
    [InlineData("lost", "c3")]
    [InlineData("old.example", "c6")]
    [InlineData("\"front page\"", "c1")]
    [InlineData("group=web*", "c1 c2")]
    [InlineData("group=web* !group=\"web shop\"", "c2")]
    [InlineData("group=jobs", "c4")]
    [InlineData("!group=*", "c5 c6")]
    [InlineData("type=http", "c1 c6")]
    [InlineData("type=mx", "c5")]
    public void Both_filters_match_the_same_checks(string filter, string expected) => AssertMatches(filter, expected);

    [Theory]
    [InlineData("status:down", "unknown field \"status\"; use state:, type=, group= or LABEL=VALUE")]
    [InlineData("latency>100", "unknown field \"latency\"; use state:, type=, group= or LABEL=VALUE")]
    [InlineData("state:failed", "unknown state \"failed\"; the states are up, degraded, down, pending, maintenance, unknown, paused")]
    [InlineData("grup=jobs", "no check has the label \"grup\"; the labels are group, type")]
    [InlineData("group=none", "")]
    [InlineData("state:unknown", "")]
    [InlineData("https://new.example/", "")]
    public void Both_filters_report_the_same_error(string filter, string error) => AssertMatches(filter, "", error);

    [Theory]
    [InlineData("Web shop", "c1")]
    [InlineData("19\" rack", "c3")]
    public void The_button_of_a_group_selects_only_that_group(string group, string expected) =>
        AssertMatches(_engine.Invoke(_engine.Modules.Import("caller").Get("getLabelTerm"), "group", group).AsString(), expected);

    [Fact]
    public void A_slow_check_is_listed_above_a_healthy_one() => Assert.Equal(
        -1, _engine.Invoke(_engine.Modules.Import("caller").Get("compare"), true, false).AsNumber());

    private void AssertMatches(string filter, string expected, string error = "")
    {
        var json = string.Join(
            ',', Checks.Select(check => Client.Dtos.Json.Serialize(new CheckDto(check, isPaused: CheckFilter.IsPaused(check)))));
        Assert.Equal(error, CheckFilter.Parse(filter).FindError(Checks) ?? "");
        Assert.Equal(error, _engine.Invoke(_engine.Modules.Import("caller").Get("error"), $"[{json}]", filter).AsString());
        Assert.Equal(expected, string.Join(' ', Checks.Where(CheckFilter.Parse(filter).Matches).Select(check => check.Name)));
        Assert.Equal(expected, _engine.Invoke(_engine.Modules.Import("caller").Get("names"), $"[{json}]", filter).AsString());
    }
}
