using ClusterMonitor.NodeAgent.Collectors.Custom;
using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

namespace ClusterMonitor.NodeAgent.Collectors.Applications;

/// <summary>The result of one poll.</summary>
/// <param name="Values">The values, each with the time and generation of the reading.</param>
/// <param name="Delay">The time from the start of this poll to the start of the next.</param>
internal sealed record PollResult(
    ApplicationStatus Status, ImmutableArray<CustomMetricValue> Values, string? Address, string? Version, TimeSpan Delay)
{
    /// <summary>Gets the regular time between polls, or null if the poll failed.</summary>
    public TimeSpan? Interval { get; init; }

    public IReadOnlyList<WorkloadLine>? KubernetesObjects { get; init; }
}

/// <summary>Runs one reader with a timeout, and determines when to retry. Polls must not overlap.</summary>
internal sealed class ApplicationPoller(ApplicationTarget target, ApplicationContext context) : IDisposable
{
    private static readonly ExponentialBackoff LoginBackoff = new(TimeSpan.FromMinutes(1), TimeSpan.FromHours(1));
    private static readonly ExponentialBackoff SetupBackoff = new(TimeSpan.FromSeconds(15), TimeSpan.FromMinutes(1));

    /// <summary>The time that a reader has to react to cancellation before it is abandoned.</summary>
    private static readonly TimeSpan CancellationGracePeriod = TimeSpan.FromSeconds(1);

    // Frequent failed logins fill the server log and can lock the account.
    private int _loginFailures;
    private int _setupFailures;
    private readonly string? _namespace = ContainerNameResolver.GetNamespace(target.Process?.Container);
    private IApplicationReader? _reader;
    private RefusedLogin? _refusedLogin;
    private bool _hasResponded = target.HasResponded;
    private double _uptimeSeconds = double.NaN;

    // Changes on a possible counter reset. Seeded from the clock so that a replacement poller starts with a different generation.
    private int _generation = context.Time.GetTimestamp().GetHashCode();

    public async Task<PollResult> PollAsync(CancellationToken cancellationToken)
    {
        if (_refusedLogin is { } refused && context.Time.GetElapsedTime(refused.Timestamp) < refused.RetryDelay)
        {
            var status = await TestConnectionAsync(refused.Status, cancellationToken).ConfigureAwait(false);
            _refusedLogin = status.IsDown ? null : refused;
            return new PollResult(status, [], null, null, target.Interval);
        }

        _refusedLogin = null;
        var startTimestamp = context.Time.GetTimestamp();
        var reading = new ApplicationReading(target.Name);
        if (await ReadAsync(reading, cancellationToken).ConfigureAwait(false) is { } failure)
        {
            _generation++;
            _hasResponded |= failure.HasResponded;
            if (!_hasResponded && target.Process is { } process)
            {
                failure = await ConfirmHangAsync(failure, process, reading).ConfigureAwait(false);
            }

            if (failure is { State: ApplicationState.ApplicationLoginRefused, IsSecretError: false })
            {
                _refusedLogin = new RefusedLogin(failure, startTimestamp, LoginBackoff.GetDelay(++_loginFailures));
            }

            var retryDelay = failure.State == ApplicationState.ApplicationNeedsSetup
                ? SetupBackoff.GetDelay(++_setupFailures)
                : TimeSpan.Zero;
            return new PollResult(failure, [], reading.Address, reading.Version, GetDelay(reading, retryDelay));
        }

        _hasResponded = true;
        _loginFailures = 0;
        _setupFailures = 0;
        if (reading.UptimeSeconds < _uptimeSeconds)
        {
            _generation++;
        }

        _uptimeSeconds = reading.UptimeSeconds;
        var pollTime = new ReadingTime((long)context.Time.GetElapsedTime(0).TotalMilliseconds);
        var values = reading.Values.Select(v => v with
        {
            Metric = AddNamespace(v.Metric),
            ReadAt = (v.ReadAt == default ? pollTime : v.ReadAt) with { Generation = _generation },
        });
        var interval = GetDelay(reading, TimeSpan.Zero);
        return new PollResult(reading.Status, [.. values], reading.Address, reading.Version, interval)
        {
            Interval = interval,
            KubernetesObjects = reading.KubernetesObjects,
        };
    }

    public void Dispose()
    {
        _reader?.Dispose();
        _reader = null;
    }

    /// <summary>A series keeps its own namespace label, which describes another object, as in kube-state-metrics.</summary>
    private MetricDescriptor AddNamespace(MetricDescriptor metric)
    {
        const string Key = "namespace";
        if (_namespace is null || metric.Attribute(Key) is not null || metric.Attributes.Length >= OpenMetricsParser.MaxLabels)
        {
            return metric;
        }

        var index = metric.Attributes.Count(attribute => string.CompareOrdinal(attribute.Key, Key) < 0);
        return metric with { Attributes = metric.Attributes.Insert(index, KeyValuePair.Create(Key, _namespace)) };
    }

    private TimeSpan GetDelay(ApplicationReading reading, TimeSpan retryDelay) =>
        TimeSpan.FromTicks(Math.Max(target.Interval.Ticks, Math.Max(reading.MinInterval.Ticks, retryDelay.Ticks)));

    /// <summary>Detects an outage between two login attempts. Returns the refusal if the server still accepts connections.</summary>
    private async Task<ApplicationStatus> TestConnectionAsync(ApplicationStatus refusal, CancellationToken cancellationToken)
    {
        if (target.Type.BlocksConnectionTests || target.Addresses is not [var address])
        {
            return refusal with { IsUnverified = true };
        }

        using var timeout = new CancellationTokenSource(target.Timeout, context.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            await using var connection =
                await address.ConnectAsync(tls: null, target.Assignment?.Egress, linked.Token).ConfigureAwait(false);
            return refusal;
        }
        catch (Exception e)
        {
            return timeout.IsCancellationRequested ? ApplicationStatus.TimedOut(target.Timeout) : ApplicationStatus.FromException(e);
        }
    }

    /// <summary>Uses /proc to determine whether a server that has never responded is hung, if the error is inconclusive.</summary>
    private async Task<ApplicationStatus> ConfirmHangAsync(ApplicationStatus failure, DiscoveredProcess process, ApplicationReading reading)
    {
        var mayBeWrongPort = failure.Error == ApplicationError.Timeout && reading.IsPortGuessed;
        if (!mayBeWrongPort && failure is not { Error: ApplicationError.NotAcceptingConnections, IsHung: false })
        {
            return failure;
        }

        // The check takes at most a second. It is not canceled, because a poll must not throw.
        return await PassiveLivenessCheck.RunAsync(process, context, CancellationToken.None).ConfigureAwait(false)
            ?? (mayBeWrongPort
                ? CreateAddressSetupStatus($"{failure.Message}, possibly because the port uses another protocol")
                : failure);
    }

    private ApplicationStatus CreateAddressSetupStatus(string? reason) => ApplicationStatus.NeedsSetup(
        $"{reason}; add the address to agent.conf and restart the agent",
        target.FormatConfig(target.Type.AddressFormats == AddressFormats.Url ? "http://HOST:PORT/PATH" : "HOST:PORT"));

    /// <summary>Returns the status of a failed read, or null on success.</summary>
    private async Task<ApplicationStatus?> ReadAsync(ApplicationReading reading, CancellationToken cancellationToken)
    {
        if (target.Process is { Pod: not null, AddressError: { } portError })
        {
            return ApplicationStatus.NeedsSetup(portError);
        }

        if (target is { Addresses.IsEmpty: true, Type.IsAddressOptional: false })
        {
            return CreateAddressSetupStatus(target.Process?.AddressError);
        }

        using var timeout = new CancellationTokenSource(target.Timeout, context.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        Task? read = null;
        try
        {
            var reader = _reader ??= target.Type.CreateReader(target, context);
            var token = linked.Token;
            read = Task.Run(() => reader.ReadAsync(reading, token), CancellationToken.None);
            await read.WaitAsync(target.Timeout + CancellationGracePeriod, context.Time, CancellationToken.None).ConfigureAwait(false);
            return null;
        }
        catch (Exception e)
        {
            var isAbandoned = read is { IsCompleted: false };
            if (isAbandoned)
            {
                // Dispose can block or throw during a pending read. Errors are ignored because the timeout is already reported.
                _ = Task.Run(_reader!.Dispose, CancellationToken.None);
                _reader = null;
            }

            var hasTimedOut = isAbandoned || timeout.IsCancellationRequested || e.GetBaseException() is TimeoutException;
            return hasTimedOut && e is not ApplicationStatusException
                ? ApplicationStatus.TimedOut(target.Timeout)
                : ApplicationStatus.FromException(e);
        }
    }

    /// <param name="Timestamp">The start of the login attempt.</param>
    private sealed record RefusedLogin(ApplicationStatus Status, long Timestamp, TimeSpan RetryDelay);
}
