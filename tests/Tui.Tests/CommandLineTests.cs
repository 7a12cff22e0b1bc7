namespace ClusterMonitor.Tui.Tests;

public sealed class CommandLineTests : PageTest
{
    public CommandLineTests() => _state.Alerts.Apply(SampleAlerts.Frame());

    [Fact]
    public void A_few_letters_and_tab_open_a_node()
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

    [Fact]
    public void A_silence_says_what_for_how_long_and_why()
    {
        var name = _state.Nodes.Rows[0].Name;
        Run($"silence {name} 2h moving the rack");
        var silence = Assert.IsType<SetSilence>(Assert.Single(_state.Requests).Request);
        Assert.Equal((name, 7_200_000, "moving the rack"), (silence.Node, silence.ForMs, silence.Why));

        Run("silence rack=a1 30m");
        Assert.Equal("a1", Assert.IsType<SetSilence>(_state.Requests.Last().Request).Labels["rack"]);
    }

    [Theory]
    [InlineData("silence nobody 2h", "no node, rule or alert")]
    [InlineData("silence rack=a1 soon", "soon is no time")]
    [InlineData("silence rack=a1 2", "2 needs a unit")]
    [InlineData("node db-nowhere", "there is no node db-nowhere")]
    [InlineData("at teatime", "that is no time")]
    [InlineData("zoom 2y", "a range is one of")]
    [InlineData("theme plaid", "there is no theme plaid")]
    [InlineData("top nonsense", "there is no column nonsense")]
    [InlineData("quiit", "did you mean quit")]
    public void What_makes_no_sense_is_said_and_the_line_stays(string command, string complaint)
    {
        Run(command);
        Assert.Contains(complaint, _state.Prompt!.Complaint, StringComparison.Ordinal);
        Assert.Equal(command, _state.Prompt.Text);
        Assert.Empty(_state.Requests);
    }

    [Fact]
    public void A_time_a_metric_and_a_range_are_gone_to()
    {
        Run("at 17:30");
        Assert.Equal(new DateTimeOffset(2026, 11, 21, 17, 30, 0, TimeSpan.Zero).ToUnixTimeMilliseconds(), _state.Past.AtMs);
        Run("now");
        Assert.Null(_state.Past.AtMs);
        Run("top system.disk.io{direction=read}");
        Run("zoom 24h");
        var query = Assert.IsType<TopQuery>(_state.View.Questions(_state).Single().Request);
        Assert.Equal(
            ("system.disk.io", "read", 86_400_000),
            (query.Selector.Metric, query.Selector.Attributes["direction"], query.ToMs - query.FromMs - 1));
    }

    [Fact]
    public void Every_page_and_every_key_of_the_page_has_a_word()
    {
        var words = PaletteCommands.All(_state).Select(w => w.Name).ToList();
        Assert.Empty(_state.Views.Select(v => v.Name).Except(words));
        Assert.False(_state.Nodes.Descending);
        Run("reverse");
        Assert.True(_state.Nodes.Descending);
        Run("warn-me");
        Assert.IsType<RuleForm>(_state.Form);
    }

    [Fact]
    public void The_arrow_up_brings_back_what_was_typed_before()
    {
        Run("zoom 1h");
        Run("events");
        Type(":");
        Press(Key.CursorUp);
        Press(Key.CursorUp);
        Assert.Equal("zoom 1h", _state.Prompt!.Text);
        Press(Key.CursorDown);
        Assert.Equal("events", _state.Prompt.Text);
    }

    [Fact]
    public void A_line_is_edited_in_its_middle()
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
    public void What_a_person_chose_is_there_again()
    {
        Run("theme contrast");
        Run("zoom 6h");
        Run("filter gpu");
        _state.Nodes.SortBy(NodeColumn.Of(SummaryColumn.Cpu));
        var kept = Preferences.Read(Hocon.HoconReader.Read(_state.Preferences().ToHocon(), "kept"));
        var next = SampleFleet.Unknown(new ManualTime(SampleFleet.Now));
        next.Recall(kept);
        Assert.Equal(_state.Preferences(), next.Preferences());
        Assert.Equal((Colours.Contrast.Selection, true), (next.Theme.Selection, next.Nodes.Descending));
    }

    [Fact]
    public async Task Choices_are_kept_in_a_file_and_a_broken_one_is_said()
    {
        var folder = Directory.CreateTempSubdirectory("tui-preferences-").FullName;
        try
        {
            Assert.Null(PreferencesFile.For(_ => null));
            var file = PreferencesFile.For(name => name == "HOME" ? folder : null)!;
            Assert.Equal(new Preferences(), file.Read(out var problem));
            Assert.Equal("", problem);
            Assert.Equal("", file.Keep(new Preferences { Filter = "a \"b\" ${c}" }));
            await file.Flush();
            Assert.Equal("a \"b\" ${c}", PreferencesFile.For(_ => folder + "/.local/state")!.Read(out _).Filter);

            var path = Path.Combine(folder, ".local/state/clustermonitor/dashboard.conf");
            await File.WriteAllTextAsync(path, "filter = {");
            Assert.Equal(new Preferences(), file.Read(out problem));
            Assert.Contains("dashboard.conf", problem, StringComparison.Ordinal);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private void Run(string command)
    {
        Press(Key.Esc);
        Type($":{command}\n");
    }
}
