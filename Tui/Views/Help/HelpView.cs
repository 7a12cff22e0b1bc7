using ClusterMonitor.Tui.Views.Nodes;
using ClusterMonitor.Tui.Views.Workloads;

namespace ClusterMonitor.Tui.Views.Help;

internal sealed class HelpView : IView
{
    private const int TextIndent = 18;
    private const int MinWidthForTwoColumns = 110;

    private IView? _subject;
    private int _scrollOffset;
    private int _height;

    public HelpView() => Keys = new KeyMap { { "", KeyboardShortcut.ForScrolling(Scroll, () => _height, 1), CommonKeys.Back } };

    public string Name => "help";

    public KeyMap Keys { get; }

    public bool IsReady(AppState state) => true;

    public void OnMouse(AppState state, Mouse mouse) => Scroll(Math.Sign(mouse.WheelDelta) * 3);

    public void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        var subject = state.BackStack.Count > 0 ? state.BackStack[^1] : state.Views[0];
        if (subject != _subject)
        {
            _scrollOffset = 0;
        }

        _subject = subject;
        var (left, right) = area.Inner.SplitLeft(area.Width >= MinWidthForTwoColumns ? area.Inner.Width / 2 : area.Width);
        var keys = CreateSections(subject.Name, subject, state, theme);
        var navigation = CreateNavigationLines(state, theme);
        List<HelpLine> symbols = [.. SymbolLegend.Create(theme), default];
        var reference = CreateReferenceLines(state, theme);
        var otherViews = CreateOtherViewLines(subject, state, theme);
        var leftLines = Wrap(
            right.IsEmpty ? [.. keys, .. symbols, .. navigation, .. reference, .. otherViews] : [.. keys, .. navigation, .. otherViews],
            left.Width);
        var rightLines = right.IsEmpty ? [] : Wrap([.. symbols, .. reference], right.Width);
        var lineCount = Math.Max(leftLines.Count, rightLines.Count);
        _height = left.Height;
        _scrollOffset = Math.Clamp(_scrollOffset, 0, Math.Max(0, lineCount - _height));
        Panel.Draw(screen, area, theme, Name, $"{_scrollOffset + 1}-{Math.Min(lineCount, _scrollOffset + _height)} of {lineCount}");
        DrawLines(screen, left, leftLines, theme);
        DrawLines(screen, right, rightLines, theme);
    }

    private void Scroll(int lineCount) => _scrollOffset = Math.Max(0, _scrollOffset + lineCount);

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

    private static List<HelpLine> CreateNavigationLines(AppState state, Theme theme) =>
    [
        new("tabs"),
        .. ViewCatalog.Tabs.Select(tab => new HelpLine(
            $"{tab.Key} {tab.Name}",
            tab.Views is [var only] ? Describe(only, state) : string.Join(", ", tab.Views.Select(v => v.Label)))),
        default,
        .. CreateSection("global keys", InputDispatcher.GlobalKeys, state, theme).SkipLast(1),
        new("Esc  Backspace", "clear the marks or the filter, or go back"),
        new("Space  A", "mark a row; mark all or none"),
        new(theme.UpDownKeysLabel, "select or scroll (also j k, PgUp PgDn, Home End)"),
        default,
        new("views"),
        .. ViewCatalog.Entries.Select(e => new HelpLine(e.Key?.ToString() ?? $":{e.Name}", $"{e.Name}: {Describe(e, state)}")),
        default,
    ];

    private static string Describe(ViewEntry entry, AppState state) =>
        entry.IsAvailable(state)
            ? entry.Description
            : $"{entry.Description} ({(entry.Name == "mesh" ? "off" : "not available to your role")})";

    private static List<HelpLine> CreateReferenceLines(AppState state, Theme theme) =>
    [
        new("history (nodes, node, top and map)"),
        new(theme.LeftRightKeysLabel, "step 1 second, or 1/10 of the chart range"),
        new("[ ] { }", "step 10 seconds or 1 minute (Shift/Ctrl+arrow)"),
        new("( ) < >", "step 10 minutes or 1 hour (Alt/Alt+Shift+arrow)"),
        new("t", "go to time: 20:15, 2026-11-20 08:00, 10m (ago)"),
        new("n  Esc", "return to live data"),
        default,
        new("node filter (all terms must match)"),
        new("web", "match name, address or OS"),
        new("rack=a7", "match a label; rack=a* matches a prefix"),
        new("state:down", "match a state or state prefix"),
        new("cpu>80 mem<20", "compare cpu, mem, swap, disk (%) or load"),
        new("!word", "exclude matches"),
        default,
        .. state.LiveFleet.Seed.Pages is { Length: > 0 } url
            ? [new("web UI"), new("address", url), new("sign-in link", "clustermonitor user invite NAME"), default]
            : Array.Empty<HelpLine>(),
    ];

    private static IEnumerable<HelpLine> CreateOtherViewLines(IView subject, AppState state, Theme theme) => state.Views
        .Where(v => v is not HelpView && v != subject)
        .GroupBy(v => v is WorkloadsView and not (ApplicationsView or KubernetesView) ? "containers, units, jobs" : v.Name)
        .SelectMany(views => CreateSections(views.Key, views.First(), state, theme));

    /// <summary>The first screen has two lists. The one with the selection comes first.</summary>
    private static IEnumerable<HelpLine> CreateSections(string name, IView view, AppState state, Theme theme)
    {
        if (view is not NodesView nodes)
        {
            return CreateSection($"keys in {name}", view.Keys, state, theme);
        }

        var nodeLines = CreateSection($"keys in {name}", nodes.NodeListKeys, state, theme);
        var problemLines = CreateSection("keys in problems", nodes.ProblemListKeys, state, theme);
        return nodes.SelectedProblem is null ? nodeLines.Concat(problemLines) : problemLines.Concat(nodeLines);
    }

    /// <summary>Lists the keys that have a description, followed by the remaining footer keys with their labels.</summary>
    private static IEnumerable<HelpLine> CreateSection(string heading, KeyMap keys, AppState state, Theme theme) => keys.HelpEntries
        .Concat(keys.Hints
            .Except(keys.HelpEntries.SelectMany(entry => entry.Keys))
            .Where(k => k.Name is not ("Esc" or "↑↓" or "Space"))
            .Select(k => (Keys: new[] { k }, Text: k.Label)))
        .Where(line => Array.Exists(line.Keys, k => k.IsAllowed(state)))
        .Select(line =>
            new HelpLine(string.Join(' ', line.Keys.Select(k => k.Name == "Enter" ? k.Name : theme.FormatKeyName(k.Name))), line.Text))
        .Prepend(new HelpLine(heading))
        .Append(default);
}
