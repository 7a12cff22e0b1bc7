namespace ClusterMonitor.Tui.Tests;

/// <summary>Forms in the library's own loop, typed into as on a terminal.</summary>
public sealed class FormTests : WindowTest
{
    public FormTests()
        : base(100, 30)
    {
    }

    [Fact]
    public void A_rule_is_replayed_over_the_last_day_before_it_is_kept()
    {
        Type("w");
        Assert.Contains("tell me when", Text);
        Assert.Contains("a rule", Text);
        var replay = Asked<ReplayQuery>();
        Assert.Equal(86_400_000, replay.ToMs - replay.FromMs);

        // From the metric over above to the limit.
        Type("\r\r\u0015");
        Type("75%");
        replay = Asked<ReplayQuery>();
        Assert.Contains("above = \"75%\"", replay.Rule, StringComparison.Ordinal);
        Answer(
            replay,
            new ReplayAnswer
            {
                Nodes = 26,
                Total = 2,
                Firings = { new ReplayedFiring { Node = "db-1" }, new ReplayedFiring { Node = "db-1" } },
            });
        Assert.Contains("would have called 2 times", Text);

        // Over the other fields to the first button.
        Type("\t\t\t\t\t\r");
        var keep = _toSeed.OfType<SeedRequest>().Select(q => q.Request).OfType<KeepRule>().Single();
        Assert.Equal(("cpu-above-75", replay.Rule), (keep.Name, keep.Rule));
        Answer(keep, new OperatorDone { Text = "rule cpu-above-75 holds" });
        Assert.Contains("cpu-above-75 holds", Text);
        Type("\r");
        Assert.Contains("who is told", Text); // the next button had the focus
        _window.NewKeyDownEvent(Key.Esc);
        Assert.DoesNotContain("tell me when", Text);
    }

    [Fact]
    public void What_is_typed_into_a_form_does_nothing_to_the_page_and_control_c_still_quits()
    {
        Type(":receiver\r");
        Assert.Contains("who is told", Text);
        Type("\tq7?");
        Assert.Contains("q7?", Text);
        Assert.Equal("nodes", _state.View.Name);
        Assert.Empty(_asked);
        Type("\u0003");
        Assert.Equal(["quit"], _asked);
    }

    [Fact]
    public void Who_would_be_missed_is_asked_before_it_ends_and_enter_alone_ends_nothing()
    {
        foreach (var (keys, quits) in new[] { ("\r", false), ("n", false), ("\ty", true) })
        {
            _state.Form = new QuitForm("3 agents are connected.");
            _window.Post(_ => { });
            Assert.Contains("3 agents are connected.", Text);
            Type(keys);
            Assert.Equal((quits, quits), (_asked.Count > 0, _state.Form is not null));
        }
    }

    [Fact]
    public void Forms_are_written_in_letters_that_every_terminal_has()
    {
        foreach (var form in new Form[]
        {
            new RuleForm(MetricChoice.Of(SummaryColumn.Cpu), 0.5, "1"),
            new ReceiverForm(_state),
            new TokenForm(),
            new QuitForm("really?"),
        })
        {
            var words = form.Fields
                .SelectMany(f => f.Options.Append(f.Label).Append(f.Text).Append(f.Hint))
                .Concat(form.Acts.Select(a => a.Name))
                .Append(form.Title)
                .Append(form.Word.Text);
            Assert.All(words, text => Assert.True(System.Text.Ascii.IsValid(text), text));
        }
    }

    [Theory]
    [InlineData(40, 10)]
    [InlineData(80, 24)]
    [InlineData(200, 60)]
    public void The_field_that_is_filled_in_is_always_in_sight(int width, int height)
    {
        _app.Driver!.SetScreenSize(width, height);
        Type("w");
        for (var i = 0; i < 6; i++)
        {
            Assert.Contains(((RuleForm)_state.Form!).Fields[i].Label, Text, StringComparison.Ordinal);
            Type("\t");
        }

        Assert.Contains("keep this rule", Text);
    }
}
