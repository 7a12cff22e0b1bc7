using ClusterMonitor.Seed.Api;
using ClusterMonitor.Seed.Configuration;
using ClusterMonitor.Seed.Configuration.Applying;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.Tests.Configuration.Applying;
using Google.Protobuf;

namespace ClusterMonitor.Seed.Tests.Host.Cli;

[Slow]
public sealed class CheckBatchTests : CliTestBase
{
    private const int MaxMessageBytes = 4 << 20;

    [Theory]
    [InlineData("pause", "Paused", "config.pause", "config.set")]
    [InlineData("label team=web", "Updated", "config.set", "config.set")]
    [InlineData("remove", "Removed", "config.delete", "config.delete")]
    public async Task Checks_that_cannot_be_changed_are_reported_and_skipped(string verb, string done, string action, string failedAction)
    {
        await File.WriteAllTextAsync(Folder.ChecksFile, "fixed { push = on, every = 1d, token = 0123456789abcdef0123 }");
        await StoreAsync("checks.a { push = on, every = 1d }, checks.b { push = on, every = 1d }");

        var (code, output, error) = await RunAsync(["check", .. verb.Split(' '), "b", "fixed", "fixd", "a"]);

        Assert.Equal((ExitCodes.Failure, $"{done} check b\n{done} check a\n"), (code, output));
        Assert.Matches("fixed: .* is read-only.*\n.*fixd: check fixd not found; did you mean fixed", error);
        var audit = await AskAsync<AuditPage>(new AuditQuery { ToMs = long.MaxValue, Limit = 3 }, TestConfigStore.Admin);
        Assert.Equal(
            [("checks/a", action), ("checks/b", action), ("checks/fixed", failedAction)],
            audit.Entries.Select(entry => (entry.Target, entry.Action)).Order());
    }

    [Fact]
    public async Task A_dry_run_changes_nothing()
    {
        await StoreAsync("checks.a { push = on, every = 1d }, checks.b { push = on, every = 1d }");

        Assert.Equal(
            "a: The change is valid (dry run)\nb: The change is valid (dry run)\n",
            await RunSuccessfullyAsync("check", "pause", "a", "b", "--dry-run"));
        Assert.Equal("The check a is unchanged\n", await RunSuccessfullyAsync("check", "resume", "a"));
        await RunSuccessfullyAsync("check", "pause", "a", "b");
        Assert.Equal("Resumed check a\nResumed check b\n", await RunSuccessfullyAsync("check", "resume", "a", "b"));
    }

    [Theory]
    [InlineData("http = \"https://shop.example/\", headers.X-Key = hunter2hunter2hunter2")]
    [InlineData("push = on, every = 1d, token = hunter2hunter2hunter2")]
    public void Secrets_and_push_tokens_are_kept(string settings)
    {
        using var seed = new TestConfigStore();
        seed.Put("checks", "a", settings);

        CheckBatchHandler.Apply(
            seed.Service, new ChangeChecks { Action = CheckAction.Pause, Names = { "a" } }, TestConfigStore.Admin);

        Assert.Matches("hunter2hunter2hunter2.*enabled", seed.Store.Current.Find("checks", "a")!.Body);
    }

    [Fact]
    public async Task A_scoped_caller_changes_only_its_checks_and_cannot_move_them_out_of_the_scope()
    {
        const string Push = "push = on, every = 1d";
        await StoreAsync($"checks.a {{ ping = a, from = [hidden-node], labels.team = web }}, checks.bank {{ {Push} }}");
        var caller = new Caller("otto", Role.Operator, "token") { Scope = AccessRights.CreateScope([], ["team=web"]) };

        var paused = await AskAsync<ConfigApplyResult>(new ChangeChecks { Action = CheckAction.Pause, Names = { "a", "bank" } }, caller);
        var moved = await AskAsync<ConfigApplyResult>(
            new ChangeChecks { Action = CheckAction.Label, Names = { "a" }, Labels = { ["team"] = "db" } }, caller);

        Assert.Equal("a", Assert.Single(paused.Changes).Name);
        Assert.Equal("checks/bank not found", Assert.Single(paused.Errors).Refusal.Text);
        Assert.DoesNotContain("hidden-node", paused.ToString(), StringComparison.Ordinal);
        Assert.Equal((0, QueryRefusal.NotAuthorized), (moved.Changes.Count, Assert.Single(moved.Errors).Refusal.Reason));
        Assert.Contains("hidden-node", await RunSuccessfullyAsync("config", "export"), StringComparison.Ordinal);
    }

    [Fact]
    public void The_maximum_number_of_checks_fits_in_a_message()
    {
        const int Count = ConfigService.MaxEntriesPerKind;
        var names = Enumerable.Range(0, Count).Select(i => $"{i}".PadLeft(ConfigService.MaxNameLength, 'x'));
        var request = new ChangeChecks { Action = CheckAction.Pause, Names = { names } };
        var batch = new CheckBatch(request);
        foreach (var name in batch.Names)
        {
            batch.Add(name, new QueryRefused { Text = new string('x', 1_000) });
        }

        var response = (ConfigApplyResult)batch.Complete(new ConfigApplyResult());

        Assert.Equal(Count, response.Errors.Count);
        Assert.All<IMessage>([request, response], message => Assert.InRange(message.CalculateSize(), 1, MaxMessageBytes - (64 << 10)));
    }

    private Task<ConfigApplyResult> StoreAsync(string text) =>
        AskAsync<ConfigApplyResult>(TestConfigStore.Parse(text), TestConfigStore.Admin);

    private Task<T> AskAsync<T>(IMessage request, Caller caller) =>
        Host.RequestRouter.Ask<T>(new CallerRequest(caller, request), TimeSpan.FromSeconds(30));
}
