using System.IO.Pipes;
using System.Threading.Channels;
using ClusterMonitor.Seed.Certificates.Installation;
using ClusterMonitor.Tui.Commands;
using ClusterMonitor.Tui.State;
using ClusterMonitor.Tui.Terminal;

namespace ClusterMonitor.Seed.Host.Startup;

/// <summary>The child side of <see cref="DashboardProcess"/>, which renders the dashboard for the parent seed.</summary>
internal sealed class EmbeddedDashboard : IDisposable
{
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(1);

    private readonly AnonymousPipeClientStream _responsePipe;
    private readonly StreamWriter _requestWriter;
    private readonly Channel<string> _lines = Channel.CreateUnbounded<string>();
    private readonly CancellationTokenSource _seedExitedCts = new();
    private volatile string _firstAdminLink = "";
    private QuitChoice _choice;

    private EmbeddedDashboard(string[] pipes)
    {
        _responsePipe = new AnonymousPipeClientStream(PipeDirection.In, pipes[0]);
        _requestWriter = new StreamWriter(new AnonymousPipeClientStream(PipeDirection.Out, pipes[1])) { AutoFlush = true };
    }

    public static bool IsRequested(ProgramContext context) => context.Environment.ContainsKey(DashboardProcess.PipesEnvironmentVariable);

    public static Task<int> AttachAsync(CommandInvocation run, HostPort seedAddress) => DashboardCommand.RunAsync(run, seedAddress);

    /// <summary>Runs the dashboard until the user quits, the terminal is closed, or the seed exits.</summary>
    /// <returns><see cref="ExitCodes.Success"/> only if the seed should stop.</returns>
    public static async Task<int> RunAsync(CommandInvocation run)
    {
        using var dashboard = new EmbeddedDashboard(run.Context.Environment[DashboardProcess.PipesEnvironmentVariable].Split(','));
        _ = dashboard.ListenAsync();
        if (!await dashboard._lines.Reader.WaitToReadAsync().ConfigureAwait(false)
            || !HostPort.TryParse(await dashboard._lines.Reader.ReadAsync().ConfigureAwait(false), null, out var seed, out _))
        {
            return ExitCodes.Failure; // The seed logs its startup error.
        }

        var exitReason = await DashboardCommand.RunDashboardAsync(run, seed, dashboard.ConfigureOptions, dashboard._seedExitedCts.Token)
            .ConfigureAwait(false);
        if (dashboard._choice != QuitChoice.Stop)
        {
            return (int)dashboard._choice;
        }

        return exitReason == ExitReason.Quit ? ExitCodes.Success : ExitCodes.Failure;
    }

    public void Dispose()
    {
        _responsePipe.Dispose();
        _seedExitedCts.Dispose();
    }

    /// <summary>Disables suspension, because Ctrl-Z would stop only this child process and leave the shell with no job to resume.</summary>
    private DashboardOptions ConfigureOptions(DashboardOptions options) =>
        options with
        {
            AllowSuspend = false,
            ConfirmQuit = () => RequestQuitPrompt(options.User),
            GetFirstAdminLink = () => _firstAdminLink,
        };

    private QuitDecision RequestQuitPrompt(string userName)
    {
        _requestWriter.WriteLine(userName);
        var response = _lines.Reader.ReadAsync().AsTask();

        // Blocking between frames is acceptable because the response comes from a local process.
        return new QuitDecision(
            response.Wait(ResponseTimeout) ? response.Result : "Stop the seed? The list of connected peers is unavailable.",
            () => _choice = QuitChoice.RunInBackground,
            CanInstallService() ? () => _choice = QuitChoice.InstallService : null);
    }

    /// <summary>The directory exists only if the host was booted with systemd. See sd_booted(3).</summary>
    private static bool CanInstallService() =>
        SourceClone.Find(AppContext.BaseDirectory) is not null && PathProbe.GetKind("/run/systemd/system") == PathKind.Directory;

    private async Task ListenAsync()
    {
        using var reader = new StreamReader(_responsePipe);
        while (await reader.ReadLineAsync().ConfigureAwait(false) is { } line)
        {
            if (line.StartsWith(DashboardProcess.FirstAdminLinkPrefix, StringComparison.Ordinal))
            {
                _firstAdminLink = line[DashboardProcess.FirstAdminLinkPrefix.Length..];
            }
            else
            {
                _lines.Writer.TryWrite(line);
            }
        }

        _lines.Writer.Complete();
        await _seedExitedCts.CancelAsync().ConfigureAwait(false);
    }
}
