namespace ClusterMonitor.Tui;

internal static class OperatorVerb
{
    public static async Task<int> RunAsync(ProgramRun run, Func<string, object> request)
    {
        var who = CurrentUser.Name(run.Context.Environment.GetValueOrDefault);
        await using var link = SeedLink.OpenAny(run, JoinedSeed.Address(run.Settings), Certificate(run));
        var done = await link.AskAsync<OperatorDone>(request(who)).ConfigureAwait(false);
        await run.Context.Out.WriteLineAsync(ControlCharEscaper.Escape(done.Text)).ConfigureAwait(false);
        return ExitCodes.Done;
    }

    /// <summary>
    /// A person who may read the seed's own folder acts as its operator; everybody else has the dashboard's certificate, which is an
    /// operator's if they joined as one.
    /// </summary>
    public static CertificateFiles? Certificate(ProgramRun run)
    {
        var files = new DataFolder(run.Settings.Text("monitor.data")).OperatorCertificate;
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
