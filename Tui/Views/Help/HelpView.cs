using ClusterMonitor.Tui.Views.Workloads;

namespace ClusterMonitor.Tui.Views.Help;

internal sealed class HelpView : IView
{
    private const int TextIndent = 18;

    private static readonly AvailabilityState[] States =
    [
        AvailabilityJoining, AvailabilityUp, AvailabilitySuspect, AvailabilityUnreachable, AvailabilityDown, AvailabilityLeft,
        AvailabilityExpectedOff, AvailabilityUnknown,
    ];

    private int _scrollOffset;
    private int _lineCount;
    private int _height;

    public HelpView() => Keys = new KeyMap
    {
        { "", new(Key.Esc, "back", 1, CommonKeys.ShowNodesView), CommonKeys.NextView.WithPosition(3) },
        { "", KeyboardShortcut.ForScrolling(
            offset => _scrollOffset = Math.Clamp(_scrollOffset + offset, 0, Math.Max(0, _lineCount - _height)), () => _height, 2) },
    };

    public string Name => "help";

    public bool IsTab => false;

    public KeyMap Keys { get; }

    public bool IsReady(AppState state) => true;

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        var inner = Panel.Draw(screen, area, theme, "help");
        var keys = CreateKeyLines(state, theme);
        var states = CreateStateLines(theme, state.LiveFleet.Seed.Pages);
        _height = inner.Height;
        if (inner.Width >= 96)
        {
            var (left, right) = inner.SplitLeft(inner.Width / 2);
            keys = Wrap(keys, left.Width);
            states = Wrap(states, right.Width);
            _lineCount = Math.Max(keys.Count, states.Count);
            _scrollOffset = Math.Clamp(_scrollOffset, 0, Math.Max(0, _lineCount - _height));
            DrawLines(screen, left, keys, theme);
            DrawLines(screen, right, states, theme);
            return;
        }

        keys = Wrap([.. keys, default, .. states], inner.Width);
        _lineCount = keys.Count;
        _scrollOffset = Math.Clamp(_scrollOffset, 0, Math.Max(0, _lineCount - _height));
        DrawLines(screen, inner, keys, theme);
    }

    private void DrawLines(Screen screen, Rect area, List<HelpLine> lines, Theme theme)
    {
        for (var i = 0; i < area.Height && _scrollOffset + i < lines.Count; i++)
        {
            var line = lines[_scrollOffset + i];
            if (line.Text is null)
            {
                if (line.Key is not null)
                {
                    screen.DrawText(area.X + 1, area.Y + i, line.Key, new Style(theme.Text).Bold, area.Width - 2);
                }

                continue;
            }

            screen.DrawText(area.X + 2, area.Y + i, line.Key, new Style(line.Color == 0 ? theme.Accent : line.Color).Bold, 15);
            screen.DrawField(area.X + TextIndent, area.Y
                + i, line.Text, Math.Min(line.Text.Length, area.Width - TextIndent - 1), new Style(theme.Muted));
        }
    }

    private static List<HelpLine> Wrap(List<HelpLine> lines, int width) =>
    [
        .. lines.SelectMany(line => line.Text is null
            ? [line]
            : TextWrapper.Wrap(line.Text, width - TextIndent - 1)
                .Select((text, i) => line with { Key = i == 0 ? line.Key : "", Text = text })),
    ];

    private static List<HelpLine> CreateKeyLines(AppState state, Theme theme) =>
    [
        new("views"),
        .. ViewCatalog.Entries.Select(e => new HelpLine(e.Key.ToString(), $"{e.Name}: {e.Description}")),
        default,
        .. CreateSection("global", InputDispatcher.GlobalKeys, theme),
        .. state.Views
            .Where(v => v is not HelpView)
            .GroupBy(v => v is WorkloadsView and not ApplicationsView ? "containers, units, jobs" : v.Name)
            .SelectMany(views => CreateSection(views.Key, views.First().Keys, theme)),
        new("history (nodes, node, top and map)"),
        new(theme.LeftRightKeysLabel, "step 1 second, or 1/10 of the chart range"),
        new("[ ] { }", "step 10 seconds or 1 minute (Shift/Ctrl+arrow)"),
        new("( ) < >", "step 10 minutes or 1 hour (Alt/Alt+Shift+arrow)"),
        new("t", "go to time: 20:15, 2026-11-20 08:00, 10m (ago)"),
        new("n  Esc", "return to live data"),
    ];

    /// <summary>Lists the keys that have a description, followed by the remaining footer keys with their labels.</summary>
    private static IEnumerable<HelpLine> CreateSection(string heading, KeyMap keys, Theme theme) => keys.HelpEntries
        .Concat(keys.Hints
            .Except(keys.HelpEntries.SelectMany(entry => entry.Keys))
            .Where(k => k.Name is not ("Tab" or "↑↓"))
            .Select(k => (Keys: new[] { k }, Text: k.Label)))
        .Select(line =>
            new HelpLine(string.Join(' ', line.Keys.Select(k => k.Name == "Enter" ? k.Name : theme.FormatKeyName(k.Name))), line.Text))
        .Prepend(new HelpLine(heading))
        .Append(default);

    private static List<HelpLine> CreateStateLines(Theme theme, string webUrl)
    {
        var lines = new List<HelpLine> { new("states") };
        lines.AddRange(States.Select(s => new HelpLine($"{theme.GetStateGlyph(s)} {s.Word()}", GetDescription(s), theme.GetStateColor(s))));
        lines.AddRange(
        [
            default,
            new("filter (all terms must match)"),
            new("web", "match name, address or OS"),
            new("rack=a7", "match a label; rack=a* matches a prefix"),
            new("state:down", "match a state or state prefix"),
            new("cpu>80 mem<20", "compare cpu, mem, swap, disk (%) or load"),
            new("!word", "exclude matches"),
        ]);
        if (webUrl.Length > 0)
        {
            lines.AddRange([default, new("web UI"), new("address", webUrl), new("sign-in link", "clustermonitor user invite NAME")]);
        }

        return lines;
    }

    private static string GetDescription(AvailabilityState state) => state switch
    {
        AvailabilityJoining => "connected, waiting for the first sample",
        AvailabilityUp => "reporting",
        AvailabilitySuspect => "connection lost or heartbeat overdue",
        AvailabilityUnreachable => "no heartbeat",
        AvailabilityDown => "unreachable for too long",
        AvailabilityLeft => "agent shut down",
        AvailabilityExpectedOff => "in maintenance",
        _ => "no data: seed offline",
    };

    /// <summary>A key and its description. A line without text is a heading, and the default value is a blank line.</summary>
    private readonly record struct HelpLine(string? Key, string? Text = null, uint Color = 0);
}
