namespace ClusterMonitor.Tui.Commands;

internal static class OperatorCommandRunner
{
    public static async Task<int> RunAsync(CommandInvocation run, Func<string, object> createRequest)
    {
        var userName = CurrentUser.GetName(run.Context.Environment.GetValueOrDefault);
        await using var link = SeedLink.OpenWithFailover(
            run, SeedAddressResolver.ResolveAddress(run.Settings), TryGetOperatorCertificate(run));
        var result = await link.AskAsync<OperatorDone>(createRequest(userName)).ConfigureAwait(false);
        await run.Context.Out.WriteLineAsync(ControlCharEscaper.Escape(result.Text)).ConfigureAwait(false);
        return ExitCodes.Success;
    }

    /// <summary>
    /// Returns the seed's local operator certificate, or null if the current user cannot read it. If null, the dashboard certificate is
    /// used instead, with the role that was assigned when the user joined.
    /// </summary>
    public static CertificateFiles? TryGetOperatorCertificate(CommandInvocation run)
    {
        var files = new DataFolder(run.Settings.GetString("monitor.data")).OperatorCertificate;
        try
        {
            using var probe = File.OpenRead(files.Certificate);
            return files;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
