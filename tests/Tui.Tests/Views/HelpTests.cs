using ClusterMonitor.Tui.Views;
using ClusterMonitor.Tui.Views.CommandPalette;
using ClusterMonitor.Tui.Views.Help;
using ClusterMonitor.Tui.Views.Nodes;

namespace ClusterMonitor.Tui.Tests.Views;

public sealed class HelpTests : ViewTestBase
{
    /// <summary>The one meaning of each letter, and the labels under which the views offer it.</summary>
    private static readonly Dictionary<char, (string Meaning, string[] Labels)> Letters = new()
    {
        ['a'] = ("acknowledge", ["acknowledge"]),
        ['A'] = ("mark all rows", ["select"]),
        ['b'] = ("add to a board", ["add to board"]),
        ['c'] = ("copy", ["copy", "copy setup", "export CSV"]),
        ['D'] = ("delete", ["delete", "end or delete", "remove", "revoke"]),
        ['e'] = ("expand details", ["chart", "packages", "state details", "warnings"]),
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
        ['o'] = ("show older data", ["earlier", "older"]),
        ['p'] = ("show processes", ["processes"]),
        ['r'] = ("reverse the sort order", ["reverse"]),
        ['s'] = ("sort", ["rank", "sort"]),
        ['S'] = ("sort by the previous column", ["previous sort"]),
        ['t'] = ("go to a time", ["node history"]),
        ['T'] = ("test", ["test"]),
        ['u'] = ("unmute", ["unmute"]),
        ['v'] = ("open the explorer", ["compare", "explore"]),
        ['w'] = ("alert on the selection", ["new alert", "warn if slow"]),
        ['W'] = ("show what changed", ["what changed"]),
        ['x'] = ("run an action", ["action"]),
        ['y'] = ("choose the charted value", ["metric", "phase"]),
        ['Y'] = ("chart the previous value", ["previous metric", "previous phase"]),
        ['z'] = ("pause or resume", ["pause"]),
    };

    private IEnumerable<(string View, KeyboardShortcut Shortcut)> AllShortcuts => _state.Views
        .Select(view => (view.Name, view.Keys))
        .Append((Name: "problems", Keys: _state.Views.OfType<NodesView>().Single().ProblemListKeys))
        .SelectMany(view => view.Keys.Shortcuts, (view, shortcut) => (view.Name, shortcut));

    [Fact]
    public void A_letter_has_one_meaning_in_all_views() => Assert.Empty(
        from item in AllShortcuts
        from binding in item.Shortcut.Bindings
        let letter = (char)(binding.Key.TypedRune?.Value ?? 0)
        where char.IsLetter(letter) && binding.Handler is not null
        let expected = Letters.GetValueOrDefault(letter, (Meaning: "nothing yet", Labels: []))
        where !expected.Labels.Contains(item.Shortcut.Label)
        select $"{item.View}: {letter} is \"{item.Shortcut.Label}\", but means {expected.Meaning}");

    [Fact]
    public void An_action_without_a_key_does_not_hide_another_command()
    {
        var actions = AllShortcuts.Where(item => item.Shortcut.IsPaletteOnly).Select(item => item.Shortcut.CommandName);
        Assert.Empty(actions.Intersect(ViewCatalog.Names.Concat(PaletteCommands.GetBuiltIn(_state).Select(command => command.Name))));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_help_of_every_view_fits_one_page_at_80x24(bool hasProblems)
    {
        if (hasProblems)
        {
            SampleStatus.ApplyProblems(_state);
        }

        Assert.All(_state.Views.Where(view => view is not HelpView), view =>
        {
            _state.SwitchTo(view);
            Draw(80, 24);
            Press('?');
            var page = string.Join('\n', Draw(80, 24));
            Assert.DoesNotMatch(@"\d of \d", page);
            Assert.All(
                HelpContent.CreatePage(view, _state, _state.Theme).SelectMany(section => section.Lines),
                line => Assert.Contains(line.Text, page, StringComparison.Ordinal));
        });
    }

    [Fact]
    public void Typing_searches_the_keys_of_other_views_and_Esc_returns_to_the_page()
    {
        Type("?");
        Assert.DoesNotContain("test notification", ScreenText, StringComparison.Ordinal);
        Type("test notif");
        Assert.Matches("keys in receivers.*\n.*T +send a test notification", ScreenText);
        Press(Key.Esc);
        Assert.Contains("keys in nodes", ScreenText, StringComparison.Ordinal);
    }

    [Fact]
    public void A_search_can_start_with_the_key_of_a_view()
    {
        Type("?down");
        Assert.Contains("unreachable for too long", ScreenText, StringComparison.Ordinal);
    }

    [Fact]
    public void A_command_from_the_page_can_be_typed_while_help_is_open()
    {
        Type("?:rename\n");
        Assert.StartsWith("Rename", _state.Form?.Title, StringComparison.Ordinal);
    }

    [Fact]
    public void Viewers_cannot_run_the_actions_of_operators()
    {
        var state = new AppState(new Clock(_time), "seed", _state.Theme, ViewCatalog.Default) { IsOperator = false };
        var commands = PaletteCommands.GetAll(state).Select(command => command.Name).ToList();
        Assert.Contains("columns", commands);
        Assert.DoesNotContain("retire", commands);
        Assert.DoesNotContain("rename", commands);
    }
}
