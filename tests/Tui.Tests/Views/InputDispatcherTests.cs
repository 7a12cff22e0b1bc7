using System.Drawing;
using ClusterMonitor.Tui.Fleet;
using ClusterMonitor.Tui.Views;
using ClusterMonitor.Tui.Views.Alerts;
using ClusterMonitor.Tui.Views.Checks;
using ClusterMonitor.Tui.Views.Map;
using Terminal.Gui.Drivers;
using Terminal.Gui.Input;

namespace ClusterMonitor.Tui.Tests.Views;

public sealed class InputDispatcherTests : ViewTestBase
{
    [Fact]
    public void Catalog_names_match_the_view_names() =>
        Assert.Equal(ViewCatalog.Create().Select(v => v.Name), ViewCatalog.Names);

    [Fact]
    public void Key_reference_is_up_to_date()
    {
        ReferencePage.Verify(
            "dashboard-view-keys.md",
            "Keys of each dashboard view",
            [
                "The [global keys](dashboard-keys.md#global-keys) also apply. A name that starts with `:` is a command.",
                .. ViewCatalog.Create().GroupBy(view => FormatKeys(view.Keys), view => view.Name).Where(views => views.Key.Length > 0)
                    .SelectMany(views => new[] { "", $"## {string.Join(", ", views)}", views.Key }),
            ]);

        static string FormatKeys(KeyMap keys)
        {
            var undescribed = keys.Hints.Except(keys.HelpEntries.SelectMany(entry => entry.Keys))
                .Select(key => (Keys: new[] { key }, Text: key.Label));
            var rows = keys.HelpEntries.Concat(undescribed).Select(entry => ReferencePage.FormatRow(
                string.Join(' ', entry.Keys.SelectMany(key => key.Name.Split(' ')).Select(name => $"`{name}`")),
                char.ToUpperInvariant(entry.Text[0]) + entry.Text[1..]));
            return string.Join('\n', ReferencePage.FormatTable(["Key", "Action"], rows));
        }
    }

    [Fact]
    public void View_key_bindings_do_not_conflict_with_global_bindings()
    {
        static IEnumerable<Key> GetBoundKeys(KeyMap keys) =>
            keys.Cast<KeyboardShortcut>().SelectMany(k => k.Bindings).Where(a => a.Handler is not null).Select(a => a.Key);

        Assert.Empty(ViewCatalog.Create().SelectMany(v => GetBoundKeys(v.Keys)).Intersect(GetBoundKeys(InputDispatcher.GlobalKeys)));
    }

    [Fact]
    public void A_footer_position_maps_to_the_key_shown_there()
    {
        var theme = new Theme(ColorDepth.None, GlyphTier.Full);
        Assert.Equal(Key.Enter, Footer.GetKeyAt(1, 120, _state, theme));
        Assert.Equal(new Key('/'), Footer.GetKeyAt("↵ open  ".Length + 1, 120, _state, theme));
    }

    [Fact]
    public void Enter_opens_the_selected_node_and_comma_and_period_move_to_its_neighbors()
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
    public void Requests_only_the_data_for_the_active_view()
    {
        Assert.Equal(["fleet", "alerts"], GetRequestKeys());
        Press(Key.Enter);
        Assert.Contains($"node {_state.Nodes.Rows[0].Id}", GetRequestKeys());
        _state.Node.ApplyDetail(SampleFleet.CreateDetail(11));
        Press('-');
        Assert.Contains(GetRequestKeys(), k => k.StartsWith($"chart {_state.Nodes.Rows[0].Id} 0 15m", StringComparison.Ordinal));
        Press('7');
        Assert.Equal(["fleet", "alerts", "events", "actions of all nodes", "alert events", "node events"], GetRequestKeys());

        string[] GetRequestKeys() => [.. _state.GetRequests().Select(q => q.Key)];
    }

    [Fact]
    public void Shortcuts_are_treated_as_text_in_the_filter_but_Ctrl_C_still_quits()
    {
        Type("/q3?");
        Assert.Equal("q3?", _state.Nodes.FilterText);
        Assert.False(_state.QuitRequested);
        Press(Key.Esc);
        Assert.Equal("", _state.Nodes.FilterText);
        Press('/');
        Press(Key.C.WithCtrl);
        Assert.True(_state.QuitRequested);
    }

    [Fact]
    public void Shortcuts_match_the_typed_character_on_any_keyboard_layout()
    {
        Press(new Key(KeyCode.D7 | KeyCode.ShiftMask) { ShiftedKeyCode = (KeyCode)'/' });
        Assert.NotNull(_state.Prompt);
        Press(Key.Esc);
        Press(new Key((KeyCode)0xDF | KeyCode.ShiftMask) { ShiftedKeyCode = (KeyCode)'?' });
        Assert.Equal("help", _state.View.Name);
    }

    [Fact]
    public void Strips_control_characters_from_a_pasted_filter()
    {
        Press('/');
        InputDispatcher.OnPaste(_state, "gpu\u001b[31m\n");
        Assert.Equal("gpu[31m", _state.Nodes.FilterText);
    }

    [Fact]
    public void Paste_inserts_text_in_a_prompt_and_is_ignored_elsewhere()
    {
        InputDispatcher.OnPaste(_state, "p3?q");
        Assert.Equal(("nodes", false), (_state.View.Name, _state.QuitRequested));
        Press('/');
        InputDispatcher.OnPaste(_state, "web\ndb\n");
        Assert.Equal("web db", _state.Nodes.FilterText);
    }

    [Fact]
    public void Operator_keys_are_hidden_and_disabled_for_viewers()
    {
        var theme = new Theme(ColorDepth.None, GlyphTier.Ascii);
        var state = new AppState(new Clock(_time), "seed", theme, ViewCatalog.Default) { IsOperator = false };
        state.ShowView<AlertsView>();
        var screen = new Screen(160, 40);
        DashboardRenderer.Draw(screen, state);
        Assert.DoesNotContain("N new receiver", screen.Dump(), StringComparison.Ordinal);
        InputDispatcher.OnKey(state, 'N');
        Assert.Null(state.Form);
        Assert.Equal((OperatorKeyFilter.AccessDeniedMessage, false), state.Notice);
        state.ShowView<MapView>();
        InputDispatcher.OnKey(state, 'w'); // not listed in the map footer
        Assert.Null(state.Form);

        Type("3");
        Assert.Contains("N new receiver", ScreenText, StringComparison.Ordinal);
    }

    [Fact]
    public void Quitting_a_seed_that_is_in_use_requires_confirmation()
    {
        var state = SampleFleet.CreateUnconnectedState(_time, () => new QuitDecision("Stop the seed?", () => Assert.Fail("kept running")));
        InputDispatcher.OnKey(state, 'q');
        Assert.Equal(("Stop the seed?", false), (state.Form!.Message.Text.Split('\n')[0], state.QuitRequested));
        state.Form.Actions[0].Run(state);
        Assert.Equal((null, false), (state.Form, state.QuitRequested));
        InputDispatcher.OnKey(state, 'q');
        InputDispatcher.OnKey(state, Key.C.WithCtrl);
        Assert.True(state.QuitRequested);
    }

    [Fact]
    public void Data_is_stale_from_a_disconnect_until_the_next_frame()
    {
        Assert.False(_state.IsStale);
        _state.OnDisconnected(new("connection refused"));
        Assert.True(_state.IsStale);
        _state.Apply(SampleFleet.CreateDeltaFrame(26, 1));
        Assert.False(_state.IsStale);
    }

    [Fact]
    public void A_delta_updates_only_the_fields_it_contains()
    {
        var row = _state.Fleet.Find("id-2")!;
        var (name, cpu) = (row.Name, row.Metrics.Cpu);
        var frame = new FleetFrame { SeedIncarnation = 77, Version = 2, TimeMs = _state.Fleet.TimeMs };
        frame.Nodes.Add(new FleetNode { NodeId = "id-2", Status = new NodeStatus { State = AvailabilityDown } });
        _state.Apply(frame);

        Assert.Equal((name, cpu, AvailabilityDown), (row.Name, row.Metrics.Cpu, row.State));
        Assert.Equal(2, _state.Fleet.GetCount(AvailabilityDown));
    }

    [Fact]
    public void Rejects_a_delta_from_another_seed_and_a_full_frame_removes_missing_nodes()
    {
        Assert.False(_state.Apply(new FleetFrame { SeedIncarnation = 78, Version = 9, TimeMs = 1 }));
        Assert.Equal(26, _state.Fleet.Count);

        var full = SampleFleet.CreateFrame(3);
        full.SeedIncarnation = 78;
        Assert.True(_state.Apply(full));
        Assert.Equal((3, 3), (_state.Fleet.Count, _state.Nodes.Rows.Count));
    }

    [Fact]
    public void Mouse_clicks_sort_columns_select_rows_and_switch_tabs()
    {
        var screen = new Screen(120, 40);
        DashboardRenderer.Draw(screen, _state);
        var heading = screen.Dump().Split('\n')[3];
        Click(heading.IndexOf("MEM", StringComparison.Ordinal), 3);
        Assert.Equal(NodeColumn.FromSummary(SummaryColumn.Find("mem")!), _state.Nodes.SortColumn);
        Click(30, 7);
        Assert.Equal(3, _state.Nodes.SelectedIndex);
        Click(30, 7);
        Assert.Equal("node", _state.View.Name);
        Click(screen.Dump().Split('\n')[0].IndexOf("events", StringComparison.Ordinal), 0);
        Assert.Equal("events", _state.View.Name);

        void Click(int x, int y) =>
            InputDispatcher.OnMouse(_state, new Mouse { Flags = MouseFlags.LeftButtonPressed, ScreenPosition = new Point(x, y) });
    }

    [Fact]
    public void Ignores_a_response_for_a_node_that_is_no_longer_open()
    {
        SampleFleet.OpenNode(_state, 2);
        var staleRequest = _state.Node.GetRequests().First(q => q.QueueName == "charts");
        _state.Node.Open("id-3");
        _state.Node.ApplyDetail(SampleFleet.CreateDetail(2));
        staleRequest.OnResponse(new HistoryResponse { Series = { SampleFleet.CreateSeries(0, _state.Node.Range) } });

        Assert.Null(_state.Node.Detail);
        Assert.False(_state.Node.Series[0].IsLoaded);
    }

    [Fact]
    public void Events_with_the_same_timestamp_keep_their_order()
    {
        var response = new EventsResponse();
        response.Transitions.Add(new StateChanged { NodeId = "a", TimeMs = 5, To = AvailabilityJoining });
        response.Transitions.Add(new StateChanged { NodeId = "a", TimeMs = 5, To = AvailabilityUp });
        _state.Events.Append(response);
        _state.Events.Append(response);

        Assert.Equal([AvailabilityUp, AvailabilityJoining], _state.Events.Lines.Select(l => l.To));
    }
}
