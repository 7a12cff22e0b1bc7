namespace ClusterMonitor.Seed.Tests.Web;

internal sealed partial class FakeApiRouter
{
    private void AnswerActions()
    {
        ReplyTo<ActionsQuery>(new AllowedActions
        {
            Ticket = ulong.MaxValue,
            Actions = { new AllowedAction { Verb = "restart", Target = "nginx.service", State = "active (running)" } },
        });
        ReplyTo<LogSearch>(new LogResults
        {
            Lines = { new LogLine { TimeUs = 1_700_000_000_000_000, Node = "web-1", Source = "nginx.service", Text = "upstream error" } },
            Warnings = { new LogWarning { Kind = "offline", Message = "the agent is not connected", Nodes = { "web-2" } } },
            SearchedNodes = 1,
            Cursor = "5f0c",
        });
        ReplyTo<LogPoll>(new LogResults { Cursor = "9a41" });
        ReplyTo<RunAction>(new ActionOutput { Id = ulong.MaxValue });
        ReplyTo<ActionNext>(new ActionOutput
        {
            Id = ulong.MaxValue,
            Next = 1,
            Lines = { "Reloading" },
            End = new ActionEnd { Text = "active (running)" },
        });
        ReplyTo<RolloutRequest>(new Rollout
        {
            Id = ulong.MaxValue,
            State = "planned",
            Summary = "restart nginx.service on 1 node, 1 at a time",
            BatchSize = 1,
            Nodes = { new RolloutNode { Name = "web-1", State = "ready", Text = "active (running)" } },
        });
        ReplyTo<RemoveNodes>(new CommandSucceeded { Text = "Retired web-1" });
        ReplyTo<ListRetiredNodes>(new RetiredNodeList
        {
            Total = 1,
            Nodes = { new RetiredNode { NodeId = "id-9", Name = "web-9", FirstSeenMs = 1_000, LastSeenMs = 2_000, RetiredMs = 3_000 } },
        });
        ReplyTo<RenameNode>(new CommandSucceeded { Text = "Renamed web-1 to db-1", Warnings = { "users/ann selects web-1 but not db-1" } });
        var notFound = new ConfigApplyError { Kind = "checks", Name = "blog", Refusal = new() { Text = "checks/blog not found" } };
        ReplyTo<ChangeChecks>(new ConfigApplyResult { Changes = { new AppliedChange { Name = "shop" } }, Errors = { notFound } });
        ReplyTo<LabelNodes>(new CommandSucceeded { Text = "Updated the labels of 1 node: web-1" });
    }
}
