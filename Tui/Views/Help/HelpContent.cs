using ClusterMonitor.Tui.Views.CommandPalette;
using ClusterMonitor.Tui.Views.Nodes;
using ClusterMonitor.Tui.Views.Workloads;

namespace ClusterMonitor.Tui.Views.Help;

/// <summary>Provides the help page of a view, and searches the complete reference.</summary>
internal static class HelpContent
{
    /// <summary>Returns the keys and commands of a view and the main global keys. They must fit in an 80x24 terminal.</summary>
    public static List<HelpSection> CreatePage(IView view, AppState state, Theme theme)
    {
        var lines = DescribeKeys(view.Keys, state, theme);
        var keys = lines.FindAll(line => !IsCommand(line));
        if (view.GetArrowStepMs(state) is { } arrowStepMs)
        {
            keys.Add(new(arrowStepMs > 0 ? theme.LeftRightKeysLabel : "[ ]", "step through time"));
            keys.Add(new("t n", "go to a time; return to now"));
        }

        return
        [
            new("", keys),
            new("commands in this view", lines.FindAll(IsCommand)),
            new("everywhere",
            [
                new("1-9 Tab", "switch tabs and sub-tabs"),
                new(theme.UpDownKeysLabel, "select or scroll"),
                new("Esc", "clear the filter, or go back"),
                new(":", "find by name; run a command"),
                new("?", "open or close help"),
                new("q", "quit"),
            ]),
        ];

        static bool IsCommand(HelpLine line) => line.Key.StartsWith(':');
    }

    /// <summary>Returns the lines that contain all the words, either themselves or in the title of their section.</summary>
    public static IEnumerable<HelpSection> Search(string text, AppState state, Theme theme)
    {
        var words = text.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return CreateReference(state, theme).Select(section => section with
        {
            Lines = [.. section.Lines.Where(line => Matches($"{section.Title} {line.Key} {line.Text}"))],
        });

        bool Matches(string line) => Array.TrueForAll(words, word => line.Contains(word, StringComparison.OrdinalIgnoreCase));
    }

    private static List<HelpSection> CreateReference(AppState state, Theme theme) =>
    [
        .. CreateKeySections(state, theme),
        new("global keys",
        [
            .. DescribeKeys(InputDispatcher.GlobalKeys, state, theme),
            new("Esc  Backspace", "clear the marks or the filter, or go back"),
            new("Space  A", "mark a row; mark all or none"),
            new(theme.UpDownKeysLabel, "select or scroll (also j k, PgUp PgDn, Home End)"),
        ]),
        new("tabs", [.. ViewCatalog.Tabs.Select(t => new HelpLine($"{t.Key} {t.Name}", string.Join(", ", t.Views.Select(v => v.Label))))]),
        new("views", [.. ViewCatalog.Entries.Select(entry => DescribeView(entry, state))]),
        new("commands", [.. PaletteCommands.GetBuiltIn(state).Select(command => new HelpLine($":{command.Name}", command.Description))]),
        new("history (nodes, node, top and map)",
        [
            new(theme.LeftRightKeysLabel, "step 1 second, or 1/10 of the chart range"),
            new("[ ] { }", "step 10 seconds or 1 minute (Shift/Ctrl+arrow)"),
            new("( ) < >", "step 10 minutes or 1 hour (Alt/Alt+Shift+arrow)"),
            new("t", "go to time: 20:15, 2026-11-20 08:00, 10m (ago)"),
            new("n  Esc", "return to live data"),
        ]),
        new("node filter (all terms must match)",
        [
            new("web", "match name, address or OS"),
            new("rack=a7", "match a label; rack=a* matches a prefix"),
            new("state:down", "match a state or state prefix"),
            new("cpu>80 mem<20", "compare cpu, mem, swap, disk (%) or load"),
            new("!word", "exclude matches"),
        ]),
        new("web UI", [.. DescribeWebUi(state.LiveFleet.Seed)]),
        .. SymbolLegend.Create(theme),
    ];

    private static IEnumerable<HelpLine> DescribeWebUi(SeedInfo seed)
    {
        if (seed.WebUrl.Length == 0)
        {
            yield break;
        }

        yield return new("address", seed.WebUrl);
        yield return new("sign-in link", "clustermonitor user invite NAME");

        // Half of a fingerprint fits on a line at 80 columns.
        foreach (var (index, pairs) in seed.WebFingerprint.Split(':', StringSplitOptions.RemoveEmptyEntries).Chunk(16).Index())
        {
            yield return new($"fingerprint {index + 1}/2", string.Join(':', pairs));
        }
    }

    private static HelpLine DescribeView(ViewEntry entry, AppState state)
    {
        var text = $"{entry.Name}: {entry.Description}";
        if (!entry.IsAvailable(state))
        {
            text += entry.Name is "mesh" or "kubernetes" ? " (off)" : " (not available to your role)";
        }

        return new HelpLine(entry.Key?.ToString() ?? $":{entry.Name}", text);
    }

    private static IEnumerable<HelpSection> CreateKeySections(AppState state, Theme theme)
    {
        foreach (var view in state.Views)
        {
            switch (view)
            {
                case HelpView or UnitsView or JobsView:
                    break;
                case NodesView nodes:
                    yield return new("keys in nodes", DescribeKeys(nodes.NodeListKeys, state, theme));
                    yield return new("keys in problems", DescribeKeys(nodes.ProblemListKeys, state, theme));
                    break;
                case ContainersView:
                    yield return new("keys in containers, units and jobs", DescribeKeys(view.Keys, state, theme));
                    break;
                default:
                    yield return new($"keys in {view.Name}", DescribeKeys(view.Keys, state, theme));
                    break;
            }
        }
    }

    /// <summary>Lists the keys that have a description, followed by the remaining footer keys with their labels.</summary>
    private static List<HelpLine> DescribeKeys(KeyMap keys, AppState state, Theme theme)
    {
        var undescribed = keys.Hints
            .Except(keys.HelpEntries.SelectMany(entry => entry.Keys))
            .Where(key => key.Name is not ("Esc" or "↑↓") && key.Label != CommonKeys.TimeNavigation.Label)
            .Select(key => (Keys: new[] { key }, Text: key.Label));
        return
        [
            .. keys.HelpEntries.Concat(undescribed)
                .Where(entry => Array.Exists(entry.Keys, key => key.IsAllowed(state)))
                .Select(entry => new HelpLine(string.Join(' ', entry.Keys.Select(FormatName)), entry.Text)),
        ];

        string FormatName(KeyboardShortcut key) => key.Name == "Enter" ? key.Name : theme.FormatKeyName(key.Name);
    }
}
