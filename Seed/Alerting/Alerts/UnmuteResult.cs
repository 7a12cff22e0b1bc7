namespace ClusterMonitor.Seed.Alerting.Alerts;

/// <summary>Completes the response to an unmute request with whatever still withholds the notifications of its alerts.</summary>
internal static class UnmuteResult
{
    /// <param name="alerts">The views of the open alerts that the request was about, after it was applied.</param>
    public static IMessage AddRemainingSuppressions(IMessage response, IEnumerable<AlertInfo> alerts)
    {
        var suppressed = alerts.Where(alert => alert.Suppressions.Count > 0).OrderBy(alert => alert.Id, NaturalOrder.Comparer).ToList();
        if (suppressed.Count == 0)
        {
            return response;
        }

        var reasons = suppressed.Select(alert =>
            $"{alert.Id}: {AlertFormatter.FormatSuppressions(alert, timeMs => $"{TimestampFormat.Format(timeMs)} UTC")}");
        var note = $". Notifications are still suppressed for {SeedProblem.Summarize(reasons)}";
        return response switch
        {
            CommandSucceeded done => new CommandSucceeded(done) { Text = done.Text + note },
            QueryRefused refused => new QueryRefused(refused) { Text = refused.Text + note },
            _ => response,
        };
    }
}
