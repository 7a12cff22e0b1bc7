namespace ClusterMonitor.Tui.Tests;

public sealed class ActionSessionTests
{
    [Fact]
    public void An_order_that_waited_for_a_lost_seed_is_dropped()
    {
        var time = new ManualTime(DateTimeOffset.UnixEpoch);
        var talk = new ActionSession(new DoAction { Node = "web-3", Verb = "restart", Target = "nginx.service" }, time);
        Assert.IsType<ActionsQuery>(talk.Request);
        time.Now += TimeSpan.FromMinutes(10);
        talk.Take(new ActionsAllowed { Ticket = 7 });
        Assert.Null(talk.Request);
        Assert.Contains("nothing was done", talk.Problem);
    }

    [Fact]
    public void The_outcome_of_an_action_replaces_its_beginning_among_the_events()
    {
        var log = new EventLog();
        var begun = new MachineAction { Id = 7, Word = new() { Who = "ann", TimeMs = 5 }, Node = "a", Verb = "run", Target = "backup" };
        var later = new MachineAction(begun) { Id = 8, Word = new() { Who = "bob", TimeMs = 9 }, EndedMs = 10, Outcome = "done" };
        Assert.Equal(2, log.Take(Of(begun, later)).Count);
        Assert.Equal(5, log.AskForActions(0, 100).FromMs);
        Assert.Single(log.Take(Of(new MachineAction(begun) { EndedMs = 20, ExitCode = 2, Outcome = "exit code 2" }, later)));
        Assert.Equal(["bob ran backup on a: done", "ann could not run backup on a: exit code 2"], log.Lines.Select(l => l.Reason));
        Assert.Equal(9, log.AskForActions(0, 100).FromMs);

        static AlertsAnswer Of(params MachineAction[] actions) => new() { Deeds = { actions.Select(a => new AlertDeed { Action = a }) } };
    }
}
