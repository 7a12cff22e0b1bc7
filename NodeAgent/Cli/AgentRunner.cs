using ClusterMonitor.NodeAgent.Buffering;
using ClusterMonitor.NodeAgent.Host;
using ClusterMonitor.NodeAgent.Profile;
using ClusterMonitor.NodeAgent.Sampling;

namespace ClusterMonitor.NodeAgent.Cli;

/// <summary>Runs a standalone agent until it is stopped, and enrolls it whenever it needs a certificate and has a token.</summary>
internal sealed class AgentRunner(ProgramContext context, AgentOptions options, AgentIdentity identity, ProgramLog log)
{
    /// <summary>
    /// The delay before startup memory is released. It is long enough for the agent to connect and seal its first blocks.
    /// </summary>
    private static readonly TimeSpan MemoryTrimDelay = TimeSpan.FromSeconds(25);

    /// <summary>The delay before reconnecting if the seeds do not agree yet that the certificate is retired.</summary>
    private static readonly TimeSpan ReplicationDelay = TimeSpan.FromSeconds(5);

    private readonly string _directory = options.Data.GetAgentDirectory(identity.Name);
    private bool _isCertificateRejected;

    public static async Task<int> RunAsync(ProgramContext context, AgentOptions options, AgentIdentity identity)
    {
        using var stopSource = CancellationTokenSource.CreateLinkedTokenSource(context.StopToken);
        using var signals = new ProgramSignals(_ => stopSource.Cancel());
        using var log = ProgramLog.CreateForStandardError(context, options.Settings);
        log.WriteInBackground();
        await new AgentRunner(context, options, identity, log).RunAsync(stopSource.Token).ConfigureAwait(false);
        return ExitCodes.Success;
    }

    private async Task RunAsync(CancellationToken stoppingToken)
    {
        UpdateFingerprint();
        using var systemdNotifier = new SystemdNotifier(context.Environment, context.Time);
        using var stopRegistration = stoppingToken.Register(systemdNotifier.NotifyStopping);
        var seeds = string.Join(", ", options.Seeds);
        for (var isFirstRun = true; isFirstRun || !stoppingToken.IsCancellationRequested; isFirstRun = false)
        {
            var outboxFile = new OutboxFile(_directory, identity.NodeId, LogWarning);
            using var state = AgentCommand.CreateState(options, identity, context.Time, LogWarning, outboxFile.Restore());
            using var statusSocket = AgentStatusReport.Serve(state, options.Data, context.Time, LogWarning);
            systemdNotifier.IsHealthy = () =>
                context.Time.GetElapsedTime(state.LastSampleTimestamp) < AgentStatusReport.SamplerStallTimeout;
            if (isFirstRun)
            {
                context.OnReady();
                systemdNotifier.NotifyReady($"node {options.Name}, seeds {seeds}");
            }

            LogInfo($"Starting node {options.Name} ({identity.NodeId}) with seeds {seeds}");
            await RunIncarnationAsync(state, outboxFile, stoppingToken).ConfigureAwait(false);
            identity.ResetIncarnation(context.Random);
        }
    }

    /// <summary>Returns when the agent is stopped, has to enroll again, or has replaced another host.</summary>
    private async Task RunIncarnationAsync(AgentState state, OutboxFile outboxFile, CancellationToken stoppingToken)
    {
        using var runSource = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken);
        var enroller = new AgentEnroller(options, identity, context, error =>
        {
            LogWarning(error);
            state.Connections.SetDisconnected(options.Seeds, error, context.Time.GetUtcNow());
        });
        var environment = new AgentEnvironment(context.Time, context.Random, log)
        {
            SeedsFile = Path.Combine(_directory, "seeds"),
            OnRejected = rejection =>
            {
                if (enroller.ShouldEnrollAgain(rejection))
                {
                    _isCertificateRejected = true;
                    runSource.Cancel();
                }
            },
        };
        var hasReplacedHost = false;
        try
        {
            if (_isCertificateRejected || enroller.IsEnrollmentRequired)
            {
                var incarnation = identity.Incarnation;
                await state.SampleWhileWaitingAsync(EnrollAsync(enroller, stoppingToken), context.Time).ConfigureAwait(false);
                hasReplacedHost = identity.Incarnation != incarnation;
                if (hasReplacedHost)
                {
                    LogInfo($"This host replaces the previous {options.Name}; discarding the samples collected before the join");
                    return;
                }
            }

            using var memoryTrimTimer = context.Time.CreateTimer(
                _ => StartupMemoryTrimmer.Release(), null, MemoryTrimDelay, Timeout.InfiniteTimeSpan);
            await new AgentHost(options, state, environment).RunAsync(runSource.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested || runSource.IsCancellationRequested)
        {
            // Shutdown was requested before the agent had an address, so no cleanup is needed.
        }
        catch (AgentFailedException e)
        {
            throw new UserError(e.Message, e);
        }
        finally
        {
            if (!hasReplacedHost)
            {
                SaveOutbox(state, outboxFile);
            }
        }
    }

    private async Task EnrollAsync(AgentEnroller enroller, CancellationToken stoppingToken)
    {
        if (_isCertificateRejected)
        {
            LogInfo("Joining again because this host was retired or replaced, or its certificate has expired");
            _isCertificateRejected = false;
        }

        if (await enroller.EnrollAsync(wait: true, stoppingToken).ConfigureAwait(false))
        {
            LogInfo($"Joined the cluster as {options.Name}");
            return;
        }

        await Task.Delay(ReplicationDelay, context.Time, stoppingToken).ConfigureAwait(false);
    }

    private void UpdateFingerprint()
    {
        var saved = HostFingerprint.Read(_directory);
        if (options.Fingerprint?.Merge(saved) is not { } current || current == saved
            || !File.Exists(options.Data.GetJoinedAgentCertificate(options.Name).Certificate))
        {
            return;
        }

        if (saved?.HostName == options.Name && current.HasDifferentHostName(saved))
        {
            LogWarning(
                $"The host name changed to {current.HostName}; still reporting as {options.Name}. "
                    + $"If this host is a clone, delete {_directory} and join again");
        }

        try
        {
            if (options.FindAmbiguousChange() is { } change)
            {
                CloneWarningCollector.WriteMarker(_directory, $"the {change} changed on {current.HostName}");
            }

            current.Write(_directory);
        }
        catch (UserError e)
        {
            // A host with a full disk must still be monitored.
            LogWarning($"Failed to save the host fingerprint: {e.Message}");
        }
    }

    private void SaveOutbox(AgentState state, OutboxFile outboxFile)
    {
        LogInfo($"Sampling stopped (samples collected: {state.SampleCount}, intervals missed: {state.MissedSampleCount})");
        var unsent = state.Outbox.CreateSnapshot();
        if (outboxFile.TrySave(state.Profile.Incarnation, unsent))
        {
            LogInfo(
                $"Saved {Quantity.FormatCount(unsent.Blocks.Sum(b => b.Samples), "undelivered sample")} for the next start, from "
                    + $"{FormatTimestamp(unsent.Blocks[0].FirstMs)} to {FormatTimestamp(unsent.Blocks[^1].LastMs)}");
        }
    }

    private static string FormatTimestamp(long unixMs) =>
        DateTimeOffset.FromUnixTimeMilliseconds(unixMs).ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture);

    private void LogInfo(string text) => log.Info(AgentHost.LogSource, text);

    private void LogWarning(string text) => log.Warning(AgentHost.LogSource, text);
}
