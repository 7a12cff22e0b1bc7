using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Web.Endpoints;
using ClusterMonitor.Seed.Web.SignIn;
using Microsoft.AspNetCore.Http;

namespace ClusterMonitor.Seed.Tests.Web;

public sealed class ApiRequestTests : AkkaTestKit
{
    [Theory]
    [InlineData("GET", "shop-1", true)]
    [InlineData("GET", "web-1", false)]
    [InlineData("POST", "shop-1", false)]
    public async Task Read_is_repeated_if_a_rename_changes_the_scope(string method, string currentName, bool isRepeated)
    {
        var context = new DefaultHttpContext { Request = { Method = method } };
        context.Features.Set(new Caller("ann", Role.Viewer, "token") { Scope = new(["web-1"], []) });
        context.Features.Set<CurrentScopeReader>(() => new([currentName], []));
        var router = CreateTestProbe();

        var response = new ApiRequest(context, router.Ref, TimeProvider.System).AskAsync<CommandSucceeded>(new AlertsPull());
        await ReplyWithScopeAsync();
        if (isRepeated)
        {
            await ReplyWithScopeAsync();
        }

        Assert.Equal(isRepeated ? "nodes shop-1" : "nodes web-1", (await response).Text);

        async Task ReplyWithScopeAsync()
        {
            var request = await router.ExpectMsgAsync<CallerRequest>();
            router.Reply(new CommandSucceeded { Text = request.Caller.Scope!.Describe() });
        }
    }
}
