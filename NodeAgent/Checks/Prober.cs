using ClusterMonitor.NodeAgent.Collectors;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Looks at services of all kinds, and makes a result of whatever happens.</summary>
internal sealed class Prober
{
    private readonly TimeProvider _time;

    // Each in a function of its own: .NET loads the code of a kind at its first check.
    private readonly Dictionary<CheckKind, Lazy<IProber>> _kinds;

    public Prober(CheckRights rights, NameLookup names, TrustedRoots authorities, IMachine machine, TimeProvider time)
    {
        _time = time;
        if (rights.Reach is not { } reach)
        {
            var refuse = new Lazy<IProber>(() => throw CheckException.NotDone("monitor.agent.checks is off on this machine"));
            _kinds = Enum.GetValues<CheckKind>().ToDictionary(k => k, _ => refuse);
            return;
        }

        var dialler = new Dialler(reach, names, new Handshake(authorities, time), time);
        _kinds = new()
        {
            [CheckKind.Http] = new(() => new HttpProber(dialler)),
            [CheckKind.Tcp] = new(() => new TcpProber(dialler)),
            [CheckKind.Tls] = new(() => new TlsProber(dialler)),
            [CheckKind.Dns] = new(() => new DnsProber(dialler, reach)),
            [CheckKind.Ping] = new(() => new PingProber(dialler, machine.Ping)),
            [CheckKind.Process] = new(() => new ProcessProber(machine)),
            [CheckKind.Command] = new(() => new CommandProber(rights.Commands, machine.Programs)),
            [CheckKind.Version] = new(() => new VersionProber(dialler)),
        };
    }

    public async Task<CheckResult> LookAsync(CheckTask task)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromMilliseconds(task.TimeoutMs), _time);
        var look = new ProbeContext(task, _time, patience.Token);
        var result = look.Result;
        var begun = look.Begin("look");
        try
        {
            await Of(task.Kind).LookAsync(look).ConfigureAwait(false);
            result.Outcome = CheckOutcome.Good;
            result.Reason = result.Warning?.Text ?? result.Reason;
        }
        catch (Exception e)
        {
            // Whatever a service does, it is a finding about that service.
            (result.Outcome, result.Reason) = Explain(e, look, patience.IsCancellationRequested);
        }

        if (result.Outcome != CheckOutcome.NotDone && result.Phases.AllUs == 0)
        {
            result.Phases.AllUs = look.Since(begun);
        }

        result.Reason = ReasonText.Line(HeaderSecrets.Redact(result.Reason, task.Http));

        // A connection that was given up may still write into the look.
        return result.Clone();
    }

    private static (CheckOutcome Outcome, string Reason) Explain(Exception e, ProbeContext look, bool isLate)
    {
        for (var inner = e; inner is not null; inner = inner.InnerException)
        {
            if (inner is CheckException known)
            {
                return (known.Outcome, known.Message);
            }
        }

        if (isLate)
        {
            return (CheckOutcome.Bad, $"{look.Step} timed out after {Seconds(look.Task.TimeoutMs)}");
        }

        var cause = e.GetBaseException();
        return (CheckOutcome.Bad, $"{look.Step} failed: {(cause is SocketException socket ? Words(socket) : cause.Message)}");
    }

    private static string Words(SocketException e) => e.SocketErrorCode switch
    {
        SocketError.ConnectionRefused => "connection refused",
        SocketError.ConnectionReset => "connection reset",
        SocketError.HostNotFound => "no such name",
        SocketError.NoData => "the name has no address",
        SocketError.TryAgain => "no name server answers",
        SocketError.NetworkUnreachable => "network unreachable",
        SocketError.HostUnreachable => "no route to host",
        SocketError.TimedOut => "no answer",
        _ => e.Message,
    };

    private static string Seconds(int ms) => (ms / 1000.0).ToString("0.###", CultureInfo.InvariantCulture) + "s";

    private IProber Of(CheckKind kind) => _kinds.GetValueOrDefault(kind)?.Value
        ?? throw CheckException.NotDone($"this agent ({ProgramContext.Version}) does not know this kind of check: update it");
}
