using ClusterMonitor.NodeAgent.Collectors;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Dispatches checks to the prober for their type and converts any exception to a result.</summary>
internal sealed class ProbeDispatcher
{
    /// <summary>The highest task version that the agent supports. See <see cref="CheckTask"/>.</summary>
    public const int TaskVersion = 3;

    private readonly TimeProvider _timeProvider;
    private readonly FailureLog _failureLog;

    // Probers are created lazily so that .NET loads the code for a check type only when it is first used.
    private readonly Dictionary<CheckKind, Lazy<IProber>> _probers;

    public ProbeDispatcher(
        CheckPermissions permissions,
        SystemHostResolver resolver,
        TrustedRootStore trustedRoots,
        IMachine machine,
        TimeProvider timeProvider,
        FailureLog failureLog,
        TcpConnector? connector = null,
        string rdapBootstrapUrl = RdapClient.IanaBootstrapUrl)
    {
        _timeProvider = timeProvider;
        _failureLog = failureLog;
        if (permissions.Egress is not { } egressPolicy)
        {
            var disabledProber = new Lazy<IProber>(
                () => throw CheckException.Skipped("checks are disabled on this node (monitor.agent.checks is off)"));
            _probers = Enum.GetValues<CheckKind>().ToDictionary(k => k, _ => disabledProber);
            return;
        }

        var dialer = new ProbeDialer(
            egressPolicy, resolver, connector ?? ProbeDialer.DialAsync, new ProbeTlsClient(trustedRoots, timeProvider), timeProvider);
        _probers = new()
        {
            [CheckKind.Http] = new(() => new HttpProber(dialer)),
            [CheckKind.Tcp] = new(() => new TcpProber(dialer)),
            [CheckKind.Tls] = new(() => new TlsProber(dialer)),
            [CheckKind.Dns] = new(() => new DnsProber(dialer, egressPolicy)),
            [CheckKind.Ping] = new(() => new PingProber(dialer, machine.Ping)),
            [CheckKind.Process] = new(() => new ProcessProber(machine)),
            [CheckKind.Command] = new(() => new CommandProber(permissions.Commands, machine.Programs)),
            [CheckKind.Version] = new(() => new VersionProber(dialer)),
            [CheckKind.Snmp] = new(() => new SnmpProber(dialer, timeProvider)),
            [CheckKind.Smtp] = new(() => new SmtpProber(dialer)),
            [CheckKind.Imap] = new(() => new ImapProber(dialer)),
            [CheckKind.Websocket] = new(() => new WebSocketProber(dialer)),
            [CheckKind.Grpc] = new(() => new GrpcProber(dialer)),
            [CheckKind.Ntp] = new(() => new NtpProber(dialer)),
            [CheckKind.Domain] = new(() => new DomainProber(new RdapClient(dialer, rdapBootstrapUrl))),
        };
    }

    /// <summary>Gets the check kinds that the agent announces to the seed. Each kind that the agent knows has a prober.</summary>
    public static IEnumerable<int> SupportedKinds =>
        Enum.GetValues<CheckKind>().Where(kind => kind != CheckKind.Unspecified).Select(kind => (int)kind);

    public async Task<CheckResult> ProbeAsync(CheckTask task)
    {
        using var timeoutSource = new CancellationTokenSource(TimeSpan.FromMilliseconds(task.TimeoutMs), _timeProvider);
        var context = new ProbeContext(task, _timeProvider, timeoutSource);
        var result = context.Result;
        var startTimestamp = context.BeginStep("probe");
        try
        {
            await GetProber(task.Kind).ProbeAsync(context).ConfigureAwait(false);
            result.Outcome = CheckOutcome.Passed;
            result.Reason = result.Warning?.Text ?? result.Reason;
        }
        catch (Exception e)
        {
            // The target can trigger arbitrary exceptions, so all of them are reported as check results.
            (result.Outcome, result.Reason) = ClassifyException(e, context, timeoutSource.IsCancellationRequested);
            result.Inconclusive = e is CheckException { IsInconclusive: true };
            _failureLog.ReportIfUnexpected($"check {task.Check}", e);
        }

        if (result.Outcome != CheckOutcome.NotRun && result.Phases.TotalUs == 0)
        {
            result.Phases.TotalUs = context.GetElapsedUs(startTimestamp);
        }

        result.Reason = CheckReasonFormatter.ToSingleLine(RequestSecretRedactor.Redact(result.Reason, task));

        // Return a copy, because an abandoned connection attempt may still write to the result.
        return result.Clone();
    }

    public static (CheckOutcome Outcome, string Reason) ClassifyException(Exception e, ProbeContext context, bool isTimedOut)
    {
        for (var inner = e; inner is not null; inner = inner.InnerException)
        {
            if (inner is CheckException checkException)
            {
                return (checkException.Outcome, checkException.Message);
            }
        }

        if (isTimedOut)
        {
            return (CheckOutcome.Failed, $"{context.CurrentStep} timed out after {FormatSeconds(context.TimeoutMs)}");
        }

        var cause = e.GetBaseException();
        if (cause is OutOfMemoryException or SocketException { SocketErrorCode: SocketError.TooManyOpenSockets })
        {
            return (CheckOutcome.NotRun, $"the agent is out of resources: {cause.Message}");
        }

        return (CheckOutcome.Failed,
            $"{context.CurrentStep} failed: {(cause is SocketException socket ? DescribeSocketError(socket) : cause.Message)}");
    }

    private static string DescribeSocketError(SocketException e) => e.SocketErrorCode switch
    {
        SocketError.ConnectionRefused => "connection refused",
        SocketError.ConnectionReset => "connection reset",
        SocketError.HostNotFound => "no such host",
        SocketError.NoData => "host has no IP address",
        SocketError.TryAgain => "no response from any name server",
        SocketError.NetworkUnreachable => "network unreachable",
        SocketError.HostUnreachable => "no route to host",
        SocketError.TimedOut => "connection timed out",
        _ => e.Message,
    };

    public static string FormatSeconds(int ms) => (ms / 1000.0).ToString("0.###", CultureInfo.InvariantCulture) + "s";

    private IProber GetProber(CheckKind kind) => _probers.GetValueOrDefault(kind)?.Value
        ?? throw CheckException.Skipped($"agent version {ProgramContext.Version} does not support this check type; upgrade the agent");
}
