using ClusterMonitor.Tui.Views.Actions;

namespace ClusterMonitor.Tui.Tests.Views.Actions;

public sealed class RolloutFormTests : ViewTestBase
{
    [Fact]
    public void An_action_runs_on_the_marked_nodes_only_after_they_have_been_shown()
    {
        Type("  x");
        var list = Respond<RolloutRequest>(new Rollout { Actions = { new AllowedAction { Verb = "restart", Target = "nginx.service" } } });
        Assert.Equal(_state.Nodes.Rows.Take(2).Select(row => row.Name), list.Nodes);

        _state.Form!.Fields[2].Text = "0s";
        _state.Form.Actions[0].Run(_state);
        Assert.Contains("must be positive", _state.Form.Fields[2].Error);

        _state.Form.Fields[2].Text = "10m";
        _state.Form.Actions[0].Run(_state);
        var planned = new Rollout { Id = 7, State = "planned", Nodes = { new RolloutNode { Name = "web-1", State = "blocked" } } };
        var plan = Respond<RolloutRequest>(planned);
        Assert.Equal((RolloutOperation.Plan, "restart", "nginx.service"), (plan.Operation, plan.Verb, plan.Target));
        Assert.Equal(["Cancel", "Skip 1 and run"], _state.Form.Actions.Select(action => action.Name));

        _state.Form.Actions[1].Run(_state);
        var start = Respond<RolloutRequest>(new Rollout(planned) { State = "running" });
        Assert.Equal((RolloutOperation.Start, 7UL, 600_000L), (start.Operation, start.Id, start.WaitMs));

        _state.Form.GetRequests(_state).Single().OnResponse(new Rollout(planned) { State = "failed", Summary = "stopped at web-1" });
        Assert.Equal(new FormMessage("stopped at web-1", false), _state.Form.Message);
        Assert.Empty(_state.Form.GetRequests(_state));
    }

    [Fact]
    public void Labels_apply_to_all_nodes_that_match_the_filter()
    {
        _state.FilterNodes("rack=a1 role=db");
        Type("AE");
        _state.Form!.Fields[0].Text = "team=shop";
        _state.Form.Actions[0].Run(_state);

        var request = Respond<LabelNodes>(new CommandSucceeded());
        Assert.Equal((5, "shop"), (request.Nodes.Count, request.Labels["team"]));
        Assert.Null(_state.Form);
    }

    [Fact]
    public void Marked_nodes_that_the_filter_hides_are_not_changed()
    {
        _state.FilterNodes("rack=a1 role=db");
        Type("A");
        Assert.Contains("5 marked: x action  E labels", ScreenText);

        _state.FilterNodes("rack=a2");
        Assert.DoesNotContain("marked", ScreenText);
        Type("x");
        Assert.Equal([_state.Nodes.Selected!.Name], Respond<RolloutRequest>(new QueryRefused()).Nodes);
    }

    [Fact]
    public void Long_output_of_a_failed_node_is_wrapped()
    {
        var node = new RolloutNode { Name = "web-1", State = "failed", Lines = { $"{new string('x', 70)} {new string('y', 70)} line 12" } };
        var form = new RolloutProgressForm(new Rollout { State = "failed", Nodes = { node } });
        var screen = new Screen(80, form.PreviewHeight);

        form.DrawPreview(screen, new Rect(1, 0, 78, form.PreviewHeight), new Theme(ColorDepth.None, GlyphTier.Ascii));

        Assert.Contains("line 12", screen.Dump(trimRight: true));
    }

    private T Respond<T>(object response)
    {
        var request = _state.PendingCommands.Dequeue();
        _state.Apply(request, response);
        return Assert.IsType<T>(request.Request);
    }
}
