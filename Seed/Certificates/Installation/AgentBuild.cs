using System.ComponentModel;
using System.Diagnostics;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Certificates.Installation;

/// <summary>One run of <c>packaging/build-agent.sh</c>. Disposing the instance stops the build.</summary>
internal sealed class AgentBuild : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(30);

    /// <summary>Long enough for every waiting host to receive the error.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(10);

    /// <summary>The first words of the lines with which the script announces a stage.</summary>
    private static readonly string[] Stages = ["compiling", "packing"];

    private readonly CancellationTokenSource _stopSource;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly long _startTimestamp;
    private volatile Outcome? _outcome;
    private volatile string _stage = "starting";

    public AgentBuild(
        string script, string architecture, string outputDirectory, string programDirectory, TimeProvider time, ILogger logger)
    {
        _time = time;
        _logger = logger;
        _startTimestamp = time.GetTimestamp();
        _stopSource = new CancellationTokenSource(Timeout, time);

        // The low priority keeps the compiler from delaying samples.
        var startInfo = new ProcessStartInfo("nice", ["bash", script, architecture, outputDirectory])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        SourceClone.ShareAssemblies(startInfo, programDirectory);
        _ = RunAsync(startInfo);
    }

    public string? Error => _outcome?.Error;

    public bool CanRetry => _outcome is { } outcome && _time.GetElapsedTime(outcome.Timestamp) > RetryDelay;

    /// <summary>Without a terminal, <c>bootstrap.sh</c> ignores changes of the part in parentheses.</summary>
    public string DescribeProgress()
    {
        var elapsed = Durations.Format((long)_time.GetElapsedTime(_startTimestamp).TotalMilliseconds);
        return $"The seed is building the agent, which takes a minute or two: {_stage} ({elapsed})";
    }

    public void Dispose()
    {
        _stopSource.Cancel();
        _stopSource.Dispose();
    }

    private async Task RunAsync(ProcessStartInfo startInfo)
    {
        string? error = null;
        try
        {
            using var process = ProcessLauncher.Start(startInfo);
            using var registration = _stopSource.Token.Register(() => process.Kill(entireProcessTree: true));
            process.StandardInput.Close();
            await Task.WhenAll(LogAsync(process.StandardOutput), LogAsync(process.StandardError), process.WaitForExitAsync())
                .ConfigureAwait(false);
            if (_stopSource.IsCancellationRequested)
            {
                error = $"the build was canceled or exceeded {Timeout.TotalMinutes} minutes";
            }
            else if (process.ExitCode != 0)
            {
                error = $"exit code {process.ExitCode}; see the seed log, and check that the seed has the .NET SDK and can reach NuGet";
            }
        }
        catch (Exception e) when (e is Win32Exception or IOException)
        {
            error = e.Message;
        }

        if (error is not null)
        {
            _logger.LogWarning("Failed to build the agent: {Error}", error);
        }

        _outcome = new Outcome(error, _time.GetTimestamp());
    }

    private async Task LogAsync(StreamReader reader)
    {
        while (await reader.ReadLineAsync().ConfigureAwait(false) is { } line)
        {
            _stage = Array.Find(Stages, stage => line.StartsWith($"{stage} ", StringComparison.Ordinal)) ?? _stage;
            _logger.LogInformation("Agent build: {Line}", line);
        }
    }

    private sealed record Outcome(string? Error, long Timestamp);
}
