using ClusterMonitor.Client.Dtos;
using ClusterMonitor.Client.Formatting;

namespace ClusterMonitor.Client.Fleet;

/// <summary>
/// Filters checks with the syntax of <see cref="NodeFilter"/>. <c>group</c> and <c>type</c> can be matched like labels. The web UI has
/// the same filter in js/checks/model.js, and CheckFilterScriptTests compares the two.
/// </summary>
internal static class CheckFilter
{
    public const string Hint = "such as shop, group=shop, team=web or state:down";

    private static readonly FilterFields<CheckInfo> Fields = new(
        "check",
        ["up", "degraded", "down", "pending", "maintenance", "unknown", CheckDto.PausedState],
        "use state:, type=, group= or LABEL=VALUE",
        static check => [.. check.Labels.Keys, "group", "type"])
    {
        StateAliases = ["expected-off", "joining"],
    };

    /// <summary>The status of a check that is listed from its configuration, because the seed does not run it.</summary>
    public static NodeStatus PausedStatus { get; } = new() { Availability24H = double.NaN };

    public static bool IsPaused(CheckInfo check) => ReferenceEquals(check.Status, PausedStatus);

    public static string FormatState(CheckInfo check) => IsPaused(check) ? CheckDto.PausedState
        : StateNames.Format(check.Status.State, isCheck: true);

    /// <summary>Returns whether a check is up but fails at some locations.</summary>
    public static bool IsDegraded(CheckInfo check) =>
        check.Status.State == AvailabilityState.AvailabilityUp
            && check.Locations.Any(p => p.Result is LocationResult.Failed or LocationResult.Slow);

    public static FilterTerms<CheckInfo> Parse(string text) => new(
        text,
        Fields,
        static (check, prefix) => GetStateNames(check).Any(name => name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)),
        static (check, key) => key == "group" && check.Group.Length > 0 ? check.Group
            : check.Labels.TryGetValue(key, out var value) ? value
            : key == "type" ? check.Kind.ToName()
            : null,
        static (check, term) =>
            new[] { check.Name, check.Title, check.Group, check.Target, check.Kind.ToName(), check.Status.Reason }
                .Concat(GetStateNames(check))
                .Any(text => text.Contains(term, StringComparison.OrdinalIgnoreCase)));

    /// <summary>Returns the name of the state in JSON output and its label in the web UI.</summary>
    private static string[] GetStateNames(CheckInfo check) => IsPaused(check) ? [CheckDto.PausedState] :
    [
        check.Status.State.ToName(),
        IsDegraded(check) ? "degraded"
            : check.Status.State == AvailabilityState.AvailabilityExpectedOff ? "maintenance"
            : FormatState(check),
    ];
}
