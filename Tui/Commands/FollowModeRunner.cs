namespace ClusterMonitor.Tui.Commands;

/// <summary>
/// Implements <c>--follow</c>. Polls every second until the output is closed or the user interrupts, and keeps retrying while the seed is
/// unavailable.
/// </summary>
internal static class FollowModeRunner
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    /// <param name="poll">Runs one query and writes the result. Consecutive identical errors are printed only once.</param>
    public static async Task<int> RunAsync(CommandInvocation run, Func<Task> poll)
    {
        using var timer = new PeriodicTimer(PollInterval, run.Context.Time);
        using var stopRegistration = run.Context.StopToken.Register(timer.Dispose);
        var lastError = "";
        do
        {
            try
            {
                await poll().ConfigureAwait(false);
                lastError = "";
            }
            catch (UserError e) when (e is not UsageError)
            {
                if (e.Message != lastError)
                {
                    run.Context.WriteError(e.Message);
                    lastError = e.Message;
                }
            }
        }
        while (!PipedOutputWriter.IsStandardOutputClosed() && await timer.WaitForNextTickAsync().ConfigureAwait(false));
        return ExitCodes.Success;
    }
}
