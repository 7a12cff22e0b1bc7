using System.Drawing;
using System.Runtime.CompilerServices;
using Terminal.Gui.Drivers;
using Terminal.Gui.Input;

namespace ClusterMonitor.Tui.Tests;

public sealed class InputTests : PageTest
{
    [Fact]
    public void Keys_lead_from_view_to_view()
    {
        Press(Key.Tab);
        Assert.Equal("node", _state.View.Name);
        Assert.Equal(_state.Nodes.Selected!.Id, _state.Node.Id);
        Press('3');
        Assert.Equal("events", _state.View.Name);
        Press('?');
        Assert.Equal("help", _state.View.Name);
        Press('?');
        Assert.Equal("events", _state.View.Name);
        Press(Key.Tab.WithShift);
        Assert.Equal("node", _state.View.Name);
        Press(Key.Esc);
        Assert.Equal("nodes", _state.View.Name);
    }

    [Fact]
    public void The_list_of_views_has_the_names_that_they_give_themselves() =>
        Assert.Equal(ViewCatalog.Create().Select(v => v.Name), ViewCatalog.Names);

    [Fact]
    public void The_manual_names_every_key_of_every_page()
    {
        var sections = File.ReadAllText(Path.Combine(Repository(), "docs", "DASHBOARD.md")).Split("\n## ");
        string Sections(params string[] names) =>
            string.Concat(sections.Where(s => names.Any(n => s.Split('\n')[0].Split(", ").Contains(n))));

        Assert.Empty(
            from view in ViewCatalog.Create()
            let text = Sections("Every screen", "The past", "Forms", view is MeshView ? "checks" : view.Name)
            from name in view.Keys.Hints.Concat(view.Keys.Help.SelectMany(line => line.Keys)).SelectMany(k => k.Name.Split(' ')).Distinct()
            where !text.Contains($"`{name}`", StringComparison.Ordinal)
            select $"{view.Name}: {name}");
    }

    [Fact]
    public void No_key_of_a_page_is_taken_by_those_that_hold_everywhere()
    {
        static IEnumerable<Key> Bound(KeyMap keys) =>
            keys.Cast<PageKey>().SelectMany(k => k.Acts).Where(a => a.Act is not null).Select(a => a.Key);

        Assert.Empty(ViewCatalog.Create().SelectMany(v => Bound(v.Keys)).Intersect(Bound(Input.Everywhere)));
    }

    [Fact]
    public void A_click_on_a_key_in_the_last_line_presses_it()
    {
        var theme = new Theme(ColourDepth.None, GlyphTier.Full);
        Assert.Equal(Key.Enter, Footer.KeyAt(1, 120, _state, theme));
        Assert.Equal(new Key('/'), Footer.KeyAt("↵ open  ".Length + 1, 120, _state, theme));
    }

    [Fact]
    public void Enter_opens_the_selected_node_and_comma_and_point_go_on_to_its_neighbours()
    {
        Press(Key.CursorDown);
        Press(Key.Enter);
        Assert.Equal(_state.Nodes.Rows[1].Id, _state.Node.Id);
        Press('.');
        Assert.Equal(_state.Nodes.Rows[2].Id, _state.Node.Id);
        Press(',');
        Press(',');
        Press(',');
        Assert.Equal(_state.Nodes.Rows[0].Id, _state.Node.Id);
    }

    [Fact]
    public void Only_what_is_looked_at_is_wanted()
    {
        Assert.Equal(["fleet", "alerts"], Asked());
        Press(Key.Enter);
        Assert.Contains($"node {_state.Nodes.Rows[0].Id}", Asked());
        Press('-');
        Assert.Contains(Asked(), k => k.StartsWith($"chart {_state.Nodes.Rows[0].Id} 0 15m", StringComparison.Ordinal));
        Press('3');
        Assert.Equal(["fleet", "alerts", "events", "actions of all nodes"], Asked());

        string[] Asked() => [.. _state.Questions().Select(q => q.Key)];
    }

    [Fact]
    public void While_a_filter_is_typed_letters_are_letters_and_control_c_still_quits()
    {
        Type("/q3?");
        Assert.Equal("q3?", _state.Nodes.FilterText);
        Assert.False(_state.Quit);
        Press(Key.Esc);
        Assert.Equal("", _state.Nodes.FilterText);
        Press('/');
        Press(Key.C.WithCtrl);
        Assert.True(_state.Quit);
    }

    [Fact]
    public void A_character_is_what_is_typed_whichever_key_a_keyboard_has_for_it()
    {
        Press(new Key(KeyCode.D7 | KeyCode.ShiftMask) { ShiftedKeyCode = (KeyCode)'/' });
        Assert.NotNull(_state.Prompt);
        Press(Key.Esc);
        Press(new Key((KeyCode)0xDF | KeyCode.ShiftMask) { ShiftedKeyCode = (KeyCode)'?' });
        Assert.Equal("help", _state.View.Name);
    }

    [Fact]
    public void A_pasted_filter_loses_its_control_characters()
    {
        Press('/');
        Input.OnPaste(_state, "gpu\u001b[31m\n");
        Assert.Equal("gpu[31m", _state.Nodes.FilterText);
    }

    [Fact]
    public void What_is_pasted_is_text_in_a_line_and_nothing_elsewhere()
    {
        Input.OnPaste(_state, "p3?q");
        Assert.Equal(("nodes", false), (_state.View.Name, _state.Quit));
        Press('/');
        Input.OnPaste(_state, "web\ndb\n");
        Assert.Equal("web db", _state.Nodes.FilterText);
    }

    [Fact]
    public void A_viewer_is_neither_shown_nor_given_what_only_operators_may_do()
    {
        var theme = new Theme(ColourDepth.None, GlyphTier.Ascii);
        var state = new AppState(new Clock(_time), "seed", theme, ViewCatalog.Pages) { MayOperate = false };
        state.ShowView<AlertsView>();
        Assert.DoesNotContain(OperatorKeys.Usable(state), k => k.Word is "acknowledge" or "silence");
        Input.OnKey(state, 'n');
        Assert.Null(state.Form);
        Assert.Equal((OperatorKeys.Refusal, false), state.Notice);
        Assert.Contains(OperatorKeys.Usable(_state), k => k.Word == "warn me");
        state.ShowView<MapView>();
        Input.OnKey(state, 'a'); // the last line of the map does not name it
        Assert.Null(state.Form);
    }

    [Fact]
    public void A_seed_that_others_use_asks_before_it_quits()
    {
        var state = SampleFleet.Unknown(_time, () => new QuitDecision("really?"));
        Input.OnKey(state, 'q');
        Assert.Equal(("really?", false), (state.Form!.Word.Text, state.Quit));
        state.Form.Acts[0].Run(state);
        Assert.Equal((null, false), (state.Form, state.Quit));
        Input.OnKey(state, 'q');
        Input.OnKey(state, Key.C.WithCtrl);
        Assert.True(state.Quit);
    }

    [Fact]
    public void A_seed_that_falls_silent_leaves_stale_numbers_until_it_speaks_again()
    {
        Assert.False(_state.Stale);
        _state.Disconnected("connection refused");
        Assert.True(_state.Stale);
        _state.Take(SampleFleet.NextSecond(26, 1));
        Assert.False(_state.Stale);
    }

    [Fact]
    public void Deltas_change_only_what_they_name()
    {
        var row = _state.Fleet.Find("id-2")!;
        var (name, cpu) = (row.Name, row.Vitals.Cpu);
        var frame = new FleetFrame { SeedIncarnation = 77, Version = 2, TimeMs = _state.Fleet.TimeMs };
        frame.Nodes.Add(new FleetNode { NodeId = "id-2", Standing = new NodeStanding { State = AvailabilityDown } });
        _state.Take(frame);

        Assert.Equal((name, cpu, AvailabilityDown), (row.Name, row.Vitals.Cpu, row.State));
        Assert.Equal(2, _state.Fleet.CountOf(AvailabilityDown));
    }

    [Fact]
    public void A_delta_of_another_seed_is_refused_and_a_full_frame_forgets_who_is_gone()
    {
        Assert.False(_state.Take(new FleetFrame { SeedIncarnation = 78, Version = 9, TimeMs = 1 }));
        Assert.Equal(26, _state.Fleet.Count);

        var full = SampleFleet.Frame(3);
        full.SeedIncarnation = 78;
        Assert.True(_state.Take(full));
        Assert.Equal((3, 3), (_state.Fleet.Count, _state.Nodes.Rows.Count));
    }

    [Fact]
    public void A_click_on_a_heading_sorts_on_a_row_selects_and_on_a_tab_switches()
    {
        var screen = new Screen(120, 40);
        Page.Draw(screen, _state);
        var heading = screen.Dump().Split('\n')[2];
        Click(heading.IndexOf("MEM", StringComparison.Ordinal), 2);
        Assert.Equal(NodeColumn.Of(SummaryColumn.Find("mem")!), _state.Nodes.SortColumn);
        Click(30, 6);
        Assert.Equal(3, _state.Nodes.SelectedIndex);
        Click(30, 6);
        Assert.Equal("node", _state.View.Name);
        Click(screen.Dump().Split('\n')[0].IndexOf("events", StringComparison.Ordinal), 0);
        Assert.Equal("events", _state.View.Name);

        void Click(int x, int y) =>
            Input.OnMouse(_state, new Mouse { Flags = MouseFlags.LeftButtonPressed, ScreenPosition = new Point(x, y) }, 120);
    }

    [Fact]
    public void An_answer_for_a_node_that_is_no_longer_open_is_dropped()
    {
        SampleFleet.OpenNode(_state, 2);
        var late = _state.Node.Questions().First(q => q.Lane == "charts");
        _state.Node.Open("id-3");
        _state.Node.Take(SampleFleet.Detail(2));
        late.Answered(new HistoryAnswer { Series = { SampleFleet.Series(0, _state.Node.Range) } });

        Assert.Null(_state.Node.Detail);
        Assert.False(_state.Node.Series[0].Loaded);
    }

    [Fact]
    public void Events_of_the_same_moment_keep_their_order()
    {
        var answer = new EventsAnswer();
        answer.Transitions.Add(new StateChanged { NodeId = "a", TimeMs = 5, To = AvailabilityJoining });
        answer.Transitions.Add(new StateChanged { NodeId = "a", TimeMs = 5, To = AvailabilityUp });
        _state.Events.Take(answer);
        _state.Events.Take(answer);

        Assert.Equal([AvailabilityUp, AvailabilityJoining], _state.Events.Lines.Select(l => l.To));
    }

    private static string Repository([CallerFilePath] string here = "") => Path.Combine(Path.GetDirectoryName(here)!, "..", "..");
}
