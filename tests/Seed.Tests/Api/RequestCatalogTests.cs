using ClusterMonitor.Seed.Api;
using ClusterMonitor.Seed.Auth;

namespace ClusterMonitor.Seed.Tests.Api;

public sealed class RequestCatalogTests
{
    [Fact]
    public void Every_audited_request_can_be_filtered_by_its_action() => Assert.All(RequestCatalog.All, definition =>
    {
        var request = (Google.Protobuf.IMessage)Activator.CreateInstance(definition.Type)!;
        var action = (definition.Describe(request) ?? CommandDescriptions.DescribeQuery(request)).Action;
        Assert.Equal(action, Client.Dtos.AuditActions.ParseFilter(action));
    });

    [Fact]
    public void Every_declared_request_is_denied_to_a_caller_without_permissions() => Assert.All(RequestCatalog.All, definition =>
        Assert.NotNull(definition.GetDenialReason(
            new Caller("ann", Role.Viewer, "token") { Permissions = Permission.None },
            (Google.Protobuf.IMessage)Activator.CreateInstance(definition.Type)!)));
}
