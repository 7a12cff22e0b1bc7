namespace ClusterMonitor.Client;

/// <summary>Checked services for people.</summary>
internal static class CheckTables
{
    public static void WriteTable(ProgramContext context, ChecksFrame frame, Clock clock)
    {
        var buffer = new char[Quantity.BufferSize];
        var rows = frame.Services
            .OrderBy(s => s.Standing.State == AvailabilityState.AvailabilityDown ? 0 : 1)
            .ThenBy(s => s.Name, NaturalOrder.Comparer)
            .Select(s => new[]
            {
                s.Name,
                s.Standing.State.Word(),
                clock.Moment(s.Standing.SinceMs, buffer).ToString(),
                Quantity.Availability(s.Standing.Availability24H, buffer).ToString(),
                Phase(Slowest(s), buffer).ToString(),
                What(s),
                s.Standing.Reason,
            }).ToList();
        if (rows.Count > 0)
        {
            ReportTables.Write(
                context, ["SERVICE", "STATE", "SINCE", "24h", "TOOK", "WHAT", "REASON"], rows, numbersFrom: 3, numbersTo: 4);
        }
        else if (frame.Problem.Length == 0)
        {
            context.Out.WriteLine("no service is checked: add one with `Seed checks add https://shop.example/` on the seed's machine");
        }

        if (frame.Problem.Length > 0)
        {
            context.Out.WriteLine(ControlCharEscaper.Escape($"the file of checks is not used as it is: {frame.Problem}"));
        }

        if (frame.Differing.Count > 0)
        {
            context.Out.WriteLine(ControlCharEscaper.Escape(Differs(frame.Differing)));
        }
    }

    /// <summary>Each seed has a checks.conf of its own.</summary>
    public static string Differs(IReadOnlyCollection<string> seeds) =>
        $"{string.Join(", ", seeds)} {(seeds.Count == 1 ? "has" : "have")} another checks.conf: "
            + "copy the right one, so that each seed watches the same";

    public static void WriteOne(ProgramContext context, ServiceInfo service, Clock clock)
    {
        var buffer = new char[Quantity.BufferSize];
        context.Out.WriteLine(ControlCharEscaper.Escape(
            $"{service.Name} ({What(service)}) is {service.Standing.State.Word()} since "
                + $"{clock.Exact(service.Standing.SinceMs, buffer)}: {service.Standing.Reason}"));
        WritePlaces(context, service.Places);
        foreach (var (i, outage) in service.Outages.Index())
        {
            var lasts = i == 0 && service.Standing.State == AvailabilityState.AvailabilityDown ? " so far" : "";
            context.Out.WriteLine(ControlCharEscaper.Escape(
                $"down {clock.Exact(outage.FromMs, buffer)} for {Durations.Say(outage.ToMs - outage.FromMs)}{lasts}: {outage.Reason}"));
        }

        if (service.Outages.Count == 0)
        {
            context.Out.WriteLine("no outage in the last 30 days");
        }
    }

    /// <summary>The target: <c>https://shop.example/</c>, <c>ping db-1</c>, <c>tls mail.example:443</c>.</summary>
    public static string What(ServiceInfo service) =>
        service.Kind == CheckKind.Http ? service.Target : $"{service.Kind.Word()} {service.Target}";

    public static void WritePlaces(ProgramContext context, IEnumerable<PlaceSeen> places)
    {
        var buffer = new char[Quantity.BufferSize];
        var rows = places.Select(p => new[]
        {
            p.Node,
            p.Says.Word(),
            Phase(p.Last?.Phases?.DnsUs ?? 0, buffer).ToString(),
            Phase(p.Last?.Phases?.ConnectUs ?? 0, buffer).ToString(),
            Phase(p.Last?.Phases?.TlsUs ?? 0, buffer).ToString(),
            Phase(p.Last?.Phases?.FirstByteUs ?? 0, buffer).ToString(),
            Phase(p.Last?.Phases?.AllUs ?? 0, buffer).ToString(),
            p.Last?.Reason ?? "",
        }).ToList();
        ReportTables.Write(
            context, ["FROM", "SAYS", "DNS", "CONNECT", "TLS", "FIRST BYTE", "ALL", "REASON"], rows, numbersFrom: 2, numbersTo: 6);
    }

    /// <summary>How long the slowest place that sees it well waited, in microseconds; 0 = none does.</summary>
    public static long Slowest(ServiceInfo service) =>
        service.Places.Where(p => p.Says == PlaceSays.Good).Select(p => p.Last?.Phases?.AllUs ?? 0).DefaultIfEmpty().Max();

    /// <summary>Microseconds as people read them: <c>4.2ms</c>, <c>130ms</c>; nothing for 0, as that phase did not happen.</summary>
    public static ReadOnlySpan<char> Phase(long us, Span<char> buffer)
    {
        var written = 0;
        _ = us > 0
            && (us < 10_000
                ? buffer.TryWrite(CultureInfo.InvariantCulture, $"{us / 1000.0:0.0}ms", out written)
                : buffer.TryWrite(CultureInfo.InvariantCulture, $"{us / 1000}ms", out written));
        return buffer[..written];
    }
}
