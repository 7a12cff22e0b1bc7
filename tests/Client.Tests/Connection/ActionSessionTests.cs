namespace ClusterMonitor.Client.Tests.Connection;

public sealed class ActionSessionTests
{
    [Fact]
    public void Drops_a_pending_action_when_the_seed_responds_too_late()
    {
        var time = new ManualTimeProvider(DateTimeOffset.UnixEpoch);
        var session = new ActionSession(new RunAction { Node = "web-3", Verb = "restart", Target = "nginx.service" }, time);
        Assert.IsType<ActionsQuery>(session.NextMessage);
        time.Advance(TimeSpan.FromMinutes(10));
        session.HandleResponse(new AllowedActions { Ticket = 7 });
        Assert.Null(session.NextMessage);
        Assert.Contains("the action was not run", session.Error);
    }
}
