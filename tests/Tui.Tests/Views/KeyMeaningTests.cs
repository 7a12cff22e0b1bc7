using System.Text.RegularExpressions;
using ClusterMonitor.Tui.Views;
using ClusterMonitor.Tui.Views.CommandPalette;
using ClusterMonitor.Tui.Views.Nodes;

namespace ClusterMonitor.Tui.Tests.Views;

public sealed class KeyMeaningTests : ViewTestBase
{
    /// <summary>The one meaning of each key that types a character, and the labels under which the views offer it.</summary>
    private static readonly Dictionary<char, (string Meaning, string[] Labels)> Meanings = new()
    {
        ['a'] = ("acknowledge", ["acknowledge"]),
        ['A'] = ("mark all rows", ["select", ""]),
        ['b'] = ("add to a board", ["add to board"]),
        ['c'] = ("copy to the clipboard", ["copy setup", "export CSV"]),
        ['D'] = ("delete", ["delete", "end or delete", "remove", "revoke"]),
        ['e'] = ("expand details", ["all events", "expand chart", "expand packages", "expand state", "expand warnings", "expressions"]),
        ['E'] = ("edit", ["edit", "edit query", "labels"]),
        ['f'] = ("follow new lines", ["follow"]),
        ['F'] = ("show what fills a disk", ["disk usage", "what fills it"]),
        ['g'] = ("group", ["combine", "group"]),
        ['i'] = ("show the full text", ["full text"]),
        ['j'] = ("move down", ["scroll", "select"]),
        ['k'] = ("move up", ["scroll", "select"]),
        ['l'] = ("open the log of the selection", ["log"]),
        ['m'] = ("mute", ["mute"]),
        ['N'] = ("add an entry", ["add", "add node", "invite", "new", "new check", "new receiver", "new rule"]),
        ['o'] = ("overlay an earlier period", ["earlier"]),
        ['p'] = ("show processes", ["processes"]),
        ['r'] = ("reverse the sort order", ["reverse"]),
        ['s'] = ("sort", ["rank", "sort"]),
        ['S'] = ("sort by the previous column", ["previous sort"]),
        ['t'] = ("go to a time", ["node history"]),
        ['T'] = ("test", ["test"]),
        ['u'] = ("unmute", ["unmute"]),
        ['v'] = ("open the explorer", ["compare", "explore"]),
        ['w'] = ("create a rule", ["new rule"]),
        ['W'] = ("show what changed", ["what changed"]),
        ['x'] = ("run an action", ["action"]),
        ['y'] = ("choose the charted value", ["metric", "phase"]),
        ['Y'] = ("chart the previous value", ["previous metric", "previous phase"]),
        ['z'] = ("pause or resume", ["pause"]),
        [' '] = ("mark a row", ["mark", "select"]),
        ['!'] = ("select the first problem", [""]),
        ['@'] = ("choose nodes", ["nodes"]),
        ['/'] = ("filter", ["filter", "filter log", "nodes", "search", "variables"]),
        [','] = ("show the previous item", ["prev/next", ""]),
        ['.'] = ("show the next item", ["prev/next", ""]),
        ['+'] = ("zoom in", ["range", "zoom"]),
        ['='] = ("zoom in", ["range", "zoom"]),
        ['-'] = ("zoom out", ["range", "zoom"]),
        ['_'] = ("zoom out", ["range", "zoom"]),
        ['['] = ("go back in time", ["older"]),
    };

    /// <summary>The descriptions in the help of the web UI, and the meanings that their keys must have in the dashboard.</summary>
    private static readonly Dictionary<string, string[]> WebMeanings = new()
    {
        ["Acknowledge or mute the selection"] = ["acknowledge", "mute"],
        ["Filter the list"] = ["filter"],
        ["Move between alerts"] = ["move down", "move up"],
        ["Move between nodes"] = ["move down", "move up"],
        ["Open the logs around the alert"] = ["logs"],
        ["Return to live data"] = ["now"],
        ["Show this help"] = ["help"],
        ["Show what changed before the alert"] = ["show what changed"],
        ["Show what changed on the node"] = ["show what changed"],
        ["Zoom in or out"] = ["zoom in", "zoom out"],
    };

    private IEnumerable<(string View, KeyboardShortcut Shortcut)> AllShortcuts => _state.Views
        .Select(view => (view.Name, view.Keys))
        .Append((Name: "problems", Keys: _state.Views.OfType<NodesView>().Single().ProblemListKeys))
        .SelectMany(view => view.Keys.Shortcuts, (view, shortcut) => (view.Name, shortcut));

    [Fact]
    public void A_key_has_one_meaning_in_all_views() => Assert.Empty(
        from item in AllShortcuts
        from binding in item.Shortcut.Bindings
        where binding.Key.TypedRune is not null && binding.Handler is not null
        let key = (char)binding.Key.TypedRune!.Value.Value
        let expected = Meanings.GetValueOrDefault(key, (Meaning: "nothing yet", Labels: []))
        where !expected.Labels.Contains(item.Shortcut.Label)
        select $"{item.View}: {key} is \"{item.Shortcut.Label}\", but means {expected.Meaning}");

    [Theory]
    [InlineData("1")]
    [InlineData("1\r")]
    public void The_mute_key_mutes_a_node_and_a_command_starts_its_maintenance(string keys)
    {
        Type(keys);
        var name = _state.Nodes.Selected!.Name;
        Type("m2h new disk\n");
        var mute = Assert.IsType<SetMute>(_state.PendingCommands.Dequeue().Request);
        Assert.Equal((name, 7_200_000, "new disk"), (mute.Node, mute.ForMs, mute.Reason));

        Type(":start-maintenance\n");
        Assert.Equal(("New maintenance", name), (_state.Form?.Title, _state.Form?.Fields[0].Text));
    }

    [Fact]
    public void A_global_key_has_no_other_meaning() => Assert.Empty(InputDispatcher.GlobalKeys.Shortcuts
        .SelectMany(shortcut => shortcut.Bindings)
        .Select(binding => (char)(binding.Key.TypedRune?.Value ?? 0))
        .Intersect(Meanings.Keys));

    [Fact]
    public void The_keys_of_the_web_UI_have_the_same_meanings()
    {
        var meanings = Meanings.ToDictionary(entry => entry.Key, entry => entry.Value.Meaning);
        (meanings['L'], meanings['n'], meanings['?']) = ("logs", "now", "help");
        var script = File.ReadAllText(Path.Combine(RepositoryPaths.Root, "Seed/Web/wwwroot/js/shell/shortcuts.js"));
        var shortcuts = Regex.Matches(script, @"\[\[(.+)\], '(.+)'\]");

        Assert.NotEmpty(shortcuts);
        Assert.Empty(
            from shortcut in shortcuts
            from key in Regex.Matches(shortcut.Groups[1].Value, "'([!-~])'").Select(match => match.Groups[1].Value[0])
            where !WebMeanings.GetValueOrDefault(shortcut.Groups[2].Value, []).Contains(meanings.GetValueOrDefault(key))
            select $"{key}: {shortcut.Groups[2].Value}");
    }

    [Fact]
    public void An_action_without_a_key_does_not_hide_another_command()
    {
        var actions = AllShortcuts.Where(item => item.Shortcut.IsPaletteOnly).Select(item => item.Shortcut.CommandName);
        Assert.Empty(actions.Intersect(ViewCatalog.Names.Concat(PaletteCommands.GetBuiltIn(_state).Select(command => command.Name))));
    }
}
