using ClusterMonitor.Tui.Fleet;
using ClusterMonitor.Tui.Views.Alerts;

namespace ClusterMonitor.Tui.Views.Help;

/// <summary>Explains the symbols that the dashboard draws.</summary>
internal static class SymbolLegend
{
    private static readonly (AvailabilityState State, string Description)[] States =
    [
        (AvailabilityUp, "reporting"),
        (AvailabilitySuspect, "connection lost or heartbeat overdue"),
        (AvailabilityUnreachable, "no heartbeat"),
        (AvailabilityDown, "unreachable for too long, or a failing check"),
        (AvailabilityLeft, "agent shut down"),
        (AvailabilityExpectedOff, "in maintenance"),
        (AvailabilityJoining, "connected, waiting for the first sample"),
        (AvailabilityUnknown, "no data: seed offline"),
    ];

    public static List<HelpSection> Create(Theme theme)
    {
        var (critical, warning) = (AlertColors.GetGlyph(Severity.Critical), AlertColors.GetGlyph(Severity.Warning));
        var (up, down) = (theme.GetStateGlyph(AvailabilityUp), theme.GetStateGlyph(AvailabilityDown));
        return
        [
            new("symbols in the header",
            [
                new($"checks{down}5", "5 checks are down; narrow screens omit the counts", theme.Error),
                new($"alerts{critical}2{warning}1", "2 critical alerts and 1 warning are firing and unacknowledged", theme.Error),
                new($"{up} 19  {down} 1", "number of nodes in each state", theme.Success),
                new("live 18:04:02", "the data is current; time on the seed", theme.Success),
                new($"nodes {theme.BreadcrumbGlyph} db-1", "path to this view; Esc goes back"),
                new("HISTORY", "showing a past time; n returns to live data", theme.Warning),
            ]),
            new("symbols for states",
            [
                .. States.Select(s =>
                    new HelpLine(
                        $"{theme.GetStateGlyph(s.State)} {StateNames.Format(s.State)}", s.Description, theme.GetStateColor(s.State))),
            ]),
            new("other symbols",
            [
                new($"{critical}", "critical alert, or a failed action in events", theme.Error),
                new($"{warning}", "warning alert", theme.Warning),
                new($"{AlertColors.GetGlyph(Severity.Info)}", "informational alert"),
                new("web-1 +4", "in problems: 4 more nodes or checks have the same cause"),
                new("ack: ann", "in problems: acknowledged by ann"),
                new($"{critical} {warning} {theme.ResolvedGlyph}", $"below a chart: an alert fired or resolved ({theme.ResolvedGlyph})"),
                new($"{MarkRenderer.Glyph}", "below a chart: a mark, such as a deployment; :events has its text"),
                new(theme.SparklineGlyphs, "in a sparkline: lowest to highest"),
                new($"{theme.MarkGlyph}", "marked row"),
                new($"{theme.SortAscendingGlyph} {theme.SortDescendingGlyph}", "beside a heading: sort order"),
                new($"{theme.StateTimelineGlyph}", "in the 24h timeline: up; outages use the state symbols", theme.Success),
                new($"{theme.DotGlyph} -", "no data"),
                new(">", "in events: an action that succeeded"),
                new("~", "before the time of a log line: estimated"),
                new($"97%{DiskResource.Inodes.Suffix}", "in DISK: inode usage, if higher than space usage"),
                new($"97%{DiskResource.Metadata.Suffix}", "in DISK: btrfs metadata usage, if above 50% and space usage"),
                new($"61%{NodeColumn.FillingSuffix}", "in DISK: a file system is forecast to be full within a day", theme.Warning),
                new("~99.98%", "availability of a period that was not fully observed"),
                new($"{theme.Ellipsis}", "truncated text, or still loading"),
            ]),
        ];
    }
}
