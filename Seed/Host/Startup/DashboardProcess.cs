using System.Diagnostics;
using System.IO.Pipes;

namespace ClusterMonitor.Seed.Host.Startup;

/// <summary>
/// Runs the dashboard of an interactive seed in a child process, so that terminal failures cannot affect the seed.
/// <see cref="EmbeddedDashboard"/> implements the child side.
/// </summary>
/// <remarks>
/// The child receives the seed address once the seed is listening. Before stopping the seed, the child sends the viewer name and receives
/// the confirmation prompt. The first-admin link is also sent over the pipe, so that no other dashboard can request it. Each message is a
/// single line.
/// </remarks>
internal sealed class DashboardProcess : IDisposable
{
    public const string PipesEnvironmentVariable = "CLUSTERMONITOR_DASHBOARD_PIPES";
    public const string FirstAdminLinkPrefix = "first-admin-link ";

    private static readonly TimeSpan LinkPollInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(2);

    private readonly AnonymousPipeServerStream _responsePipe = new(PipeDirection.Out, HandleInheritability.Inheritable);
    private readonly AnonymousPipeServerStream _requestPipe = new(PipeDirection.In, HandleInheritability.Inheritable);
    private readonly Process _process;
    private readonly StreamWriter _writer;

    /// <summary>Starts the process in parallel with the seed. Rendering begins when <see cref="ShowAsync"/> sends the address.</summary>
    public DashboardProcess(MonitorSettings settings)
    {
        _process = ProcessLauncher.Start(
            CreateStartInfo(settings, $"{_responsePipe.GetClientHandleAsString()},{_requestPipe.GetClientHandleAsString()}"));
        _responsePipe.DisposeLocalCopyOfClientHandle();
        _requestPipe.DisposeLocalCopyOfClientHandle();
        _writer = new StreamWriter(_responsePipe) { AutoFlush = true };
    }

    /// <summary>Gets the user's choice, or null unless the user has quit the dashboard.</summary>
    public QuitChoice? Choice { get; private set; }

    /// <summary>Returns the command that starts the current program, without its arguments.</summary>
    public static string[] GetProgramCommand() => Path.GetFileNameWithoutExtension(Environment.ProcessPath) == "dotnet"
        ? [Environment.ProcessPath!, Environment.GetCommandLineArgs()[0]]
        : [Environment.ProcessPath!];

    /// <summary>Shows the dashboard until the user quits or the terminal is closed.</summary>
    /// <param name="getQuitPrompt">Returns the confirmation prompt for the given user.</param>
    /// <returns>True if the user quit, in which case this seed process must stop.</returns>
    public async Task<bool> ShowAsync(HostPort seed, Func<string, Task<string>> getQuitPrompt, Func<string> getFirstAdminLink)
    {
        try
        {
            await _writer.WriteLineAsync(seed.ToString()).ConfigureAwait(false);
            using var reader = new StreamReader(_requestPipe);
            var sentLink = "";
            var request = reader.ReadLineAsync();
            while (true)
            {
                if (getFirstAdminLink() is var link && link != sentLink)
                {
                    await _writer.WriteLineAsync(FirstAdminLinkPrefix + link).ConfigureAwait(false);
                    sentLink = link;
                }

                await ((Task)request).WaitAsync(LinkPollInterval).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (!request.IsCompleted)
                {
                    continue;
                }

                if (await request.ConfigureAwait(false) is not { } userName)
                {
                    break;
                }

                await _writer.WriteLineAsync(await getQuitPrompt(userName).ConfigureAwait(false)).ConfigureAwait(false);
                request = reader.ReadLineAsync();
            }
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException)
        {
            // The dashboard process has exited or is being stopped.
        }

        await _process.WaitForExitAsync().ConfigureAwait(false);
        Choice = Enum.IsDefined((QuitChoice)_process.ExitCode) ? (QuitChoice)_process.ExitCode : null;
        return Choice is not null;
    }

    /// <summary>Stops the process and waits for it to restore the terminal.</summary>
    public void Stop()
    {
        // Closing this pipe causes the dashboard to exit. The pipe also closes if the seed crashes.
        _responsePipe.Dispose();
        if (!_process.WaitForExit(ExitTimeout))
        {
            _process.Kill();
        }
    }

    public void Dispose()
    {
        Stop();
        _requestPipe.Dispose();
        _process.Dispose();
    }

    /// <summary>Creates the start info that relaunches the current executable with the settings required by the dashboard.</summary>
    private static ProcessStartInfo CreateStartInfo(MonitorSettings settings, string pipes)
    {
        var command = GetProgramCommand();
        var startInfo = new ProcessStartInfo(command[0], [.. command[1..], "seed", "run"]);
        startInfo.Environment[PipesEnvironmentVariable] = pipes;
        startInfo.Environment["MONITOR_DATA"] = Path.GetFullPath(settings.GetString("monitor.data"));
        if (settings.GetString(SettingsLoader.ConfigKey) is { Length: > 0 } file)
        {
            startInfo.Environment["MONITOR_CONFIG"] = file;
        }

        return startInfo;
    }
}
