using System.Collections.Concurrent;
using ClusterMonitor.NodeAgent.Snmp;
using Hocon;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Checks that an SNMP device responds, and reads its metrics if this agent is the device's poller.</summary>
internal sealed class SnmpProber(ProbeDialer dialer, TimeProvider timeProvider) : IProber
{
    /// <summary>The SNMP client must time out before the probe does, because it reports a more specific reason.</summary>
    private const double ClientTimeoutRatio = 0.9;

    /// <summary>Check intervals to retain an idle device's state, so that a seed restart does not cause a gap in rates.</summary>
    private const int RetentionIntervals = 3;

    private readonly ConcurrentDictionary<(string Check, ulong Revision, bool Poll), Device> _idleDevices = new();

    public async Task ProbeAsync(ProbeContext context)
    {
        var task = context.Task;
        var (host, port) = TcpProber.ParseTarget(context, SnmpTarget.DefaultPort);
        var address = (await dialer.ResolveAsync(host, port, context).ConfigureAwait(false))[0];
        foreach (var expired in _idleDevices.Where(entry => entry.Value.ExpiresAtMs < NowMs))
        {
            _idleDevices.TryRemove(expired);
        }

        // Calls to a poller must not overlap, so it is removed from the cache while it is in use.
        var key = (task.Check, task.Revision, task.Poll);
        var device = _idleDevices.TryRemove(key, out var idle)
            ? idle
            : new Device(new SnmpDevicePoller(CreateTarget(host, port, task), timeProvider));
        try
        {
            context.BeginStep("SNMP request");
            await (task.Poll ? PollAsync(device, address, context) : device.Poller.PingAsync(address, context.TimeoutToken))
                .ConfigureAwait(false);
        }
        catch (SnmpException e)
        {
            throw CheckException.Failed(e.Message);
        }
        finally
        {
            if (!task.Once)
            {
                device.ExpiresAtMs = NowMs + ((long)RetentionIntervals * task.IntervalMs);
                _idleDevices[key] = device;
            }
        }
    }

    private long NowMs => (long)timeProvider.GetElapsedTime(0).TotalMilliseconds;

    private async Task PollAsync(Device device, IPAddress address, ProbeContext context)
    {
        var startedMs = NowMs;
        var poll = await device.Poller.PollAsync(address, context.TimeoutToken).ConfigureAwait(false);
        context.Result.Device = device.Readings.Build(poll, startedMs);
        context.Result.Reason = string.Join(
            "; ", [$"polled {poll.Series.Count} series", .. poll.Errors.Select(error => error.Text), .. poll.Warnings]);
        context.Result.Coverage = poll.Coverage;
    }

    private static SnmpTarget CreateTarget(string host, int port, CheckTask task)
    {
        var options = task.Snmp ?? new SnmpOptions();
        return new SnmpTarget(host, port)
        {
            Version = options.Version switch
            {
                "1" => SnmpVersion.V1,
                "2c" => SnmpVersion.V2c,
                "3" => SnmpVersion.V3,
                var other => throw CreateUnsupportedError("version", other),
            },
            Community = options.Community,
            User = options.User,
            AuthProtocol = options.AuthProtocol.Length == 0 ? default
                : Enum.TryParse<SnmpAuthProtocol>(options.AuthProtocol, ignoreCase: true, out var protocol) ? protocol
                : throw CreateUnsupportedError("authentication protocol", options.AuthProtocol),
            AuthPassword = options.AuthPassword,
            PrivacyPassword = options.PrivacyProtocol is "" or "aes128"
                ? options.PrivacyPassword
                : throw CreateUnsupportedError("privacy protocol", options.PrivacyProtocol),
            ExcludedMibs = options.ExcludedMibs,
            Profiles = ReadProfiles(options.Profiles),
            Timeout = TimeSpan.FromMilliseconds(task.TimeoutMs * ClientTimeoutRatio),
        };
    }

    private static SnmpProfileOptions ReadProfiles(string text)
    {
        try
        {
            return SnmpProfileReader.ReadOptions(new ConfigBlock(HoconReader.Read(text, "check"), ""));
        }
        catch (HoconException e)
        {
            throw CheckException.Skipped($"the profile settings are not supported; upgrade the agent ({e.Problem})");
        }
    }

    private static CheckException CreateUnsupportedError(string option, string value) =>
        CheckException.Skipped($"SNMP {option} {CheckReasonFormatter.Quote(value)} is not supported; upgrade the agent");

    private sealed record Device(SnmpDevicePoller Poller)
    {
        public DeviceReadingBuilder Readings { get; } = new();

        /// <summary>Gets or sets the expiry time in monotonic milliseconds.</summary>
        public long ExpiresAtMs { get; set; }
    }
}
