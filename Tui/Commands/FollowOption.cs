namespace ClusterMonitor.Tui;

/// <summary>
/// <c>--follow</c>: reports each second, until the reader or the person has had enough. A seed that goes away is waited for.
/// </summary>
internal static class FollowOption
{
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(1);

    /// <param name="report">Asks and writes once. Each reason for a failure is printed once.</param>
    public static async Task<int> RunAsync(ProgramRun run, Func<Task> report)
    {
        using var pulse = new PeriodicTimer(Every, run.Context.Time);
        var said = "";
        do
        {
            try
            {
                await report().ConfigureAwait(false);
                said = "";
            }
            catch (UserError e) when (e is not UsageError)
            {
                if (e.Message != said)
                {
                    run.Context.Complain(e.Message);
                    said = e.Message;
                }
            }
        }
        while (!PipedOutput.ReaderIsGone() && await pulse.WaitForNextTickAsync().ConfigureAwait(false));
        return ExitCodes.Done;
    }
}
