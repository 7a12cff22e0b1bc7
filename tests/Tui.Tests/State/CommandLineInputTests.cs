using ClusterMonitor.Tui.Fleet;
using ClusterMonitor.Tui.Forms;
using ClusterMonitor.Tui.Tests.Views;
using ClusterMonitor.Tui.Views.CommandPalette;

namespace ClusterMonitor.Tui.Tests.State;

public sealed class CommandLineInputTests : ViewTestBase
{
    public CommandLineInputTests() => _state.Alerts.Apply(SampleAlerts.CreateFrame());

    [Fact]
    public void Tab_completes_commands_and_node_names()
    {
        Type(":no");
        Press(Key.Tab);
        Assert.Equal("nodes ", _state.Prompt!.Text);
        Press(Key.Esc);

        var name = _state.Nodes.Rows[3].Name;
        Type($":node {name[..^1]}");
        Press(Key.Tab);
        Press(Key.Enter);
        Assert.Equal(("node", name), (_state.View.Name, _state.Fleet.Find(_state.Node.Id)!.Name));
        Assert.Null(_state.Prompt);
    }

    [Theory]
    [InlineData("a002", "node", "gpu-a002.hall1")]
    [InlineData("SHOP", "checks", "checks")]
    [InlineData("edis", "applications", "applications on all nodes: redis")]
    [InlineData("busy", "rules", "rules: cpu-busy")]
    [InlineData("tainer", "containers", "containers on all nodes")]
    [InlineData("settings", "rules", "rules")]
    public void Enter_opens_the_best_match_even_before_the_names_have_loaded(string text, string view, string expected)
    {
        Type($":{text}\n");
        LoadNames();

        Assert.Equal((view, null), (_state.View.Name, _state.Prompt));
        Assert.Contains(expected, ScreenText, StringComparison.Ordinal);
    }

    [Fact]
    public void A_command_wins_over_an_item_with_the_same_name_unless_the_item_is_selected()
    {
        Type(":map");
        LoadNames();
        Type("\n");
        Assert.Equal("map", _state.View.Name);

        Type(":map");
        Press(Key.CursorDown);
        Press(Key.CursorDown);
        LoadNames();
        Type("\n");
        Assert.Equal("checks", _state.View.Name);
    }

    [Fact]
    public void Names_are_requested_only_while_the_user_searches()
    {
        Type(":s");
        Assert.Empty(GetNameRequests());
        Type("h");
        Assert.Equal(["check names ", "rule names", "application names"], GetNameRequests().Select(r => r.Key));
        GetNameRequests()[0].OnResponse(new ChecksFrame { Next = "m" });
        Assert.Equal("m", ((ChecksPull)GetNameRequests()[0].Request).After);
        LoadNames();
        Assert.Empty(GetNameRequests());
    }

    [Fact]
    public void The_mute_command_parses_target_duration_and_reason()
    {
        var name = _state.Nodes.Rows[0].Name;
        RunCommand($"mute {name} 2h moving the rack");
        var mute = Assert.IsType<SetMute>(Assert.Single(_state.PendingCommands).Request);
        Assert.Equal((name, 7_200_000, "moving the rack"), (mute.Node, mute.ForMs, mute.Reason));

        RunCommand("mute rack=a1 30m");
        Assert.Equal("a1", Assert.IsType<SetMute>(_state.PendingCommands.Last().Request).Labels["rack"]);
    }

    [Theory]
    [InlineData("mute nobody 2h", "no node, rule or alert")]
    [InlineData("mute rack=a1 soon", "invalid duration \"soon\"")]
    [InlineData("mute rack=a1 2", "duration 2 must include a unit")]
    [InlineData("node db-nowhere", "unknown node \"db-nowhere\"")]
    [InlineData("at teatime", "invalid time")]
    [InlineData("zoom 2y", "range must be one of")]
    [InlineData("theme plaid", "unknown theme \"plaid\"")]
    [InlineData("top nonsense", "unknown metric \"nonsense\"")]
    [InlineData("quiit", "did you mean quit")]
    public void An_invalid_command_shows_an_error_and_keeps_the_input(string command, string expectedError)
    {
        RunCommand(command);
        Assert.Contains(expectedError, _state.Prompt!.Error, StringComparison.Ordinal);
        Assert.Equal(command, _state.Prompt.Text);
        Assert.Empty(_state.PendingCommands);
    }

    [Fact]
    public void Commands_select_the_time_metric_and_range()
    {
        RunCommand("at 17:30");
        Assert.Equal(new DateTimeOffset(2026, 11, 21, 17, 30, 0, TimeSpan.Zero).ToUnixTimeMilliseconds(), _state.TimeTravel.SelectedTimeMs);
        RunCommand("now");
        Assert.Null(_state.TimeTravel.SelectedTimeMs);
        RunCommand("top system.disk.io{direction=read}");
        RunCommand("zoom 24h");
        var query = Assert.IsType<TopQuery>(_state.View.GetRequests(_state).Single().Request);
        Assert.Equal(
            ("system.disk.io", "read", 86_400_000),
            (query.Selector.Metric, query.Selector.Attributes["direction"], query.ToMs - query.FromMs - 1));
    }

    [Fact]
    public void Views_and_view_key_bindings_are_available_as_commands()
    {
        var commandNames = PaletteCommands.GetAll(_state).Select(w => w.Name).ToList();
        Assert.Empty(_state.Views.Select(v => v.Name).Except(commandNames));
        Assert.False(_state.Nodes.Descending);
        RunCommand("reverse");
        Assert.True(_state.Nodes.Descending);
        RunCommand("new-rule");
        Assert.IsType<RuleForm>(_state.Form);
    }

    [Fact]
    public void Arrow_keys_navigate_the_command_history()
    {
        RunCommand("zoom 1h");
        RunCommand("events");
        Type(":");
        Press(Key.CursorUp);
        Press(Key.CursorUp);
        Assert.Equal("zoom 1h", _state.Prompt!.Text);
        Press(Key.CursorDown);
        Assert.Equal("events", _state.Prompt.Text);
    }

    [Fact]
    public void Supports_editing_in_the_middle_of_the_input()
    {
        Type("/web 数据");
        Press(Key.Home);
        Type("!");
        Press(Key.End);
        Press(Key.CursorLeft);
        Press(Key.Backspace);
        Assert.Equal("!web 据", _state.Nodes.FilterText);
        Press(Key.Delete);
        Assert.Equal("!web ", _state.Nodes.FilterText);
    }

    [Fact]
    public void Preferences_round_trip_through_HOCON()
    {
        RunCommand("theme contrast");
        RunCommand("zoom 6h");
        RunCommand("filter gpu");
        _state.Nodes.SortBy(NodeColumn.FromSummary(SummaryColumn.Cpu));
        var saved = Preferences.Read(Hocon.HoconReader.Read(_state.GetPreferences().ToHocon(), "saved"));
        var restored = SampleFleet.CreateUnconnectedState(new ManualTimeProvider(SampleFleet.Now));
        restored.RestorePreferences(saved);
        Assert.Equal(_state.GetPreferences(), restored.GetPreferences());
        Assert.Equal((ThemeColors.HighContrast.Selection, true), (restored.Theme.Selection, restored.Nodes.Descending));
    }

    [Fact]
    public async Task Preferences_are_saved_to_a_file_and_a_corrupt_file_is_reported()
    {
        var folder = Directory.CreateTempSubdirectory("tui-preferences-").FullName;
        try
        {
            Assert.Null(PreferencesFile.Locate(_ => null));
            var file = PreferencesFile.Locate(name => name == "HOME" ? folder : null)!;
            Assert.Equal(new Preferences(), file.Read(out var error));
            Assert.Equal("", error);
            Assert.Equal("", file.Save(new Preferences { Filter = "a \"b\" ${c}" }));
            await file.FlushAsync();
            Assert.Equal("a \"b\" ${c}", PreferencesFile.Locate(_ => folder + "/.local/state")!.Read(out _).Filter);

            var path = Path.Combine(folder, ".local/state/clustermonitor/dashboard.conf");
            await File.WriteAllTextAsync(path, "filter = {");
            Assert.Equal(new Preferences(), file.Read(out error));
            Assert.Contains("dashboard.conf", error, StringComparison.Ordinal);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private List<SeedRequest> GetNameRequests() => [.. _state.GetRequests().Where(r => r.Key.Contains(" names", StringComparison.Ordinal))];

    private void LoadNames()
    {
        foreach (var request in GetNameRequests())
        {
            request.OnResponse(request.Request switch
            {
                ChecksPull => new ChecksFrame
                {
                    Checks =
                    {
                        new CheckInfo { Name = "shop.example", Status = new() },
                        new CheckInfo { Name = "map", Status = new() },
                    },
                },
                ListConfig => new ConfigList { Items = { new ConfigItem { Name = "cpu-busy" } } },
                _ => (object)new WorkloadList { Workloads = { new WorkloadLine { Name = "redis", Node = "db-1" } } },
            });
        }
    }

    private void RunCommand(string command)
    {
        Press(Key.Esc);
        Type($":{command}\n");
    }
}
