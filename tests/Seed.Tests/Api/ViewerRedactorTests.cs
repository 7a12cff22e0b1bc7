using ClusterMonitor.Seed.Api;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Fleet.DiskScans;
using ClusterMonitor.Seed.Tests.Web;

namespace ClusterMonitor.Seed.Tests.Api;

public sealed class ViewerRedactorTests : WebTestKit
{
    private const string Secret = "Hunter2";

    private static readonly string[] Reasons =
        [$"the job failed: {Secret}", $"failure 1 of 3: {Secret}", $"inverted check; the last push reported success: {Secret}"];

    [Fact]
    public async Task Every_request_that_a_viewer_or_wall_screen_may_send_is_redacted()
    {
        await StartAsync(Sys.ActorOf(Props.Create(() => new LeakingRouter())));
        Caller[] callers = [new("ann", Role.Viewer, "token"), new("hall", Role.Viewer, "wall") { Permissions = Permission.Read }];
        var requests = RequestCatalog.All.Select(definition => (IMessage)Activator.CreateInstance(definition.Type)!)
            .Concat([new FleetPull { IncludeStatus = true }, new FleetAtQuery { IncludeStatus = true }])
            .Where(request => RequestCatalog.GetPermission(request) == Permission.Read && request is not (AuditQuery or ListIncidents));

        foreach (var request in requests)
        {
            Assert.Contains(Secret, await AskAsync(new Caller("bob", Role.Operator, "token"), request));
            foreach (var caller in callers)
            {
                var response = await AskAsync(caller, request);
                Assert.Contains("the job failed", response);
                Assert.DoesNotContain(Secret, response);
            }
        }

        async Task<string> AskAsync(Caller caller, IMessage request) =>
            $"{await Pipeline.Ask<IMessage>(new CallerRequest(caller, request), TimeSpan.FromSeconds(20))}";
    }

    [Fact]
    public void Job_output_and_scanned_paths_are_removed_from_a_copy()
    {
        var changes = new NodeChanges { Summary = { "kept" }, Notes = { $"Disk scan of /home: could not read /home/{Secret}." } };
        DiskFindings.AddTo(changes, [$"/home/{Secret} has 3 GB"], new MetricSelector());
        IMessage[] responses =
        [
            changes,
            new AlertsFrame { Alerts = { new AlertInfo { Evidence = new() { DiskUsage = { Secret }, Consumers = { "kept" } } } } },
            new WorkloadList { Workloads = { new WorkloadLine { Name = "kept", State = "failed", Output = Secret } } },
            new WorkloadList { Workloads = { new WorkloadLine { Name = "kept", Engine = "push", Output = Reasons[0] } } },
            new FleetFrame { Removed = { "kept" }, Status = new() { Problems = { new StatusProblem { Text = Reasons[0] } } } },
            new AuditPage { Entries = { new AuditEntry { Action = "disk.scan", Target = "kept", Detail = $"/home/{Secret}" } } },
        ];

        foreach (var response in responses)
        {
            var redacted = $"{ViewerRedactor.Redact(response)}";
            Assert.DoesNotContain(Secret, redacted);
            Assert.Contains("kept", redacted);
            Assert.Contains(Secret, $"{response}");
        }
    }

    [Fact]
    public void Texts_that_users_have_written_are_kept()
    {
        var list = new ConfigList { Items = { new ConfigItem { Body = """{"message":"the job failed: {reason}"}""" } } };

        Assert.Equal(list, ViewerRedactor.Redact(list));
    }

    private sealed class LeakingRouter : ReceiveActor
    {
        public LeakingRouter() => ReceiveAny(_ => Sender.Tell(new AlertsResponse
        {
            Alerts = { Reasons.Select(reason => new AlertInfo { Text = reason, TextParts = new() { Summary = reason } }) },
        }));
    }
}
