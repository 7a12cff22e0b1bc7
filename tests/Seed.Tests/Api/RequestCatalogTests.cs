using ClusterMonitor.Seed.Api;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Host.Startup;

namespace ClusterMonitor.Seed.Tests.Api;

public sealed class RequestCatalogTests
{
    [Fact]
    public void Every_released_audit_resource_is_a_valid_filter()
    {
        string[] resources =
        [
            "access", "action", "alert", "audit", "board", "certificate", "check", "config", "event", "history", "incident", "invitation",
            "job", "join-token", "listener", "log", "maintenance", "node", "node-label", "output", "password", "receiver", "report",
            "request", "rollout", "route", "rule", "second-factor", "seed", "seed-setting", "session", "setting", "silence", "status-page",
            "token", "user", "wall", "workload",
        ];

        Assert.All(resources, resource => Assert.Null(AuditActionFilter.GetError(resource)));
        Assert.Null(AuditActionFilter.GetError("second-factor.delete"));
    }

    [Fact]
    public void Every_declared_request_is_denied_to_a_caller_without_permissions() => Assert.All(RequestCatalog.All, definition =>
        Assert.NotNull(definition.GetDenialReason(
            new Caller("ann", Role.Viewer, "token") { Permissions = Permission.None },
            (Google.Protobuf.IMessage)Activator.CreateInstance(definition.Type)!)));

    [Fact]
    public void Every_command_is_attributed_to_its_authenticated_caller()
    {
        var commands = RequestCatalog.All.Select(definition => definition.Type)
            .Where(type => type != typeof(AuditQuery) && type.GetProperty(nameof(AckAlert.User)) is not null)
            .ToList();

        Assert.Contains(typeof(AckAlert), commands);
        Assert.All(commands, type =>
        {
            var user = type.GetProperty(nameof(AckAlert.User))!;
            var command = (Google.Protobuf.IMessage)Activator.CreateInstance(type)!;
            user.SetValue(command, "bob");

            var (attributed, _) = RequestPipeline.ApplyCallerName(command, new Caller("ann", Role.Operator, "token"));

            Assert.StartsWith("ann", (string)user.GetValue(attributed)!, StringComparison.Ordinal);
        });
    }
}
