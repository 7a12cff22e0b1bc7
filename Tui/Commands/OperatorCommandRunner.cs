namespace ClusterMonitor.Tui.Commands;

internal static class OperatorCommandRunner
{
    public static async Task<int> RunAsync(CommandInvocation run, Func<string, object> createRequest)
    {
        var userName = CurrentUser.GetName(run.Context.Environment.GetValueOrDefault);
        await using var link = SeedLink.Open(run);
        var result = await link.AskAsync<CommandSucceeded>(createRequest(userName)).ConfigureAwait(false);
        return run.Report(result.Text);
    }
}
