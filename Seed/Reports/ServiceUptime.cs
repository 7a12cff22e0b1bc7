namespace ClusterMonitor.Seed.Reports;

/// <summary>When a service of the public page worked, from the ledgers of its nodes or its check. Pure.</summary>
internal static class ServiceUptime
{
    /// <param name="nodes">Those that were removed among them, under the names and labels of then.</param>
    public static ServicesPast Read(ServicesQuery query, IReadOnlyList<StateTimeline> nodes, IReadOnlyList<StateTimeline> checks, long nowMs)
    {
        var rows = nodes.Select(n => (Row: FleetRow.Of(new FleetNode { NodeId = n.Id, Identity = n.Identity }), n.Spans)).ToList();
        var past = new ServicesPast { Services = { query.Services.Select(s => Of(SpansOf(s), s.Needs, nowMs)) } };
        var currentNodes = rows.Where(n => n.Spans is not [.., var last] || last.ToMs >= nowMs).Select(n => n.Row).ToList();
        var currentChecks = checks
            .Where(c => c.Spans is not [.., { State: AvailabilityState.AvailabilityLeft }])
            .Select(c => c.Name)
            .ToList();
        foreach (var (index, parts) in query.Services.Index())
        {
            if (Unmatched(parts, currentNodes, currentChecks) is { } warning)
            {
                past.Unmatched[index] = warning;
            }
        }

        return past;

        IEnumerable<StateInterval> SpansOf(ServiceParts parts)
        {
            if (parts.Check.Length > 0)
            {
                // It left when its check was taken out of the file.
                return checks.Where(c => c.Name == parts.Check).SelectMany(c => c.Spans)
                    .Where(s => s.State != AvailabilityState.AvailabilityLeft);
            }

            var filter = NodeFilter.Parse(parts.Nodes);
            return rows
                .Where(n => parts.Node.Length > 0
                    ? string.Equals(n.Row.Name, parts.Node, StringComparison.OrdinalIgnoreCase)
                    : filter.Matches(n.Row))
                .SelectMany(n => n.Spans);
        }
    }

    /// <param name="spans">States of all its nodes.</param>
    public static ServicePast Of(IEnumerable<StateInterval> spans, int needs, long nowMs)
    {
        var changes = spans
            .SelectMany<StateInterval, (long TimeMs, int Nodes, AvailabilityState State)>(s => [(s.FromMs, 1, s.State), (s.ToMs, -1, s.State)])
            .Where(c => c.TimeMs < nowMs)
            .Order()
            .ToList();

        // While the first of its nodes were set up, it needed no more than there were.
        var known = 0;
        var completeMs = changes.Find(c => (known += c.Nodes) >= needs).TimeMs;
        ServicePast? past = null;
        var nodes = new int[(int)AvailabilityState.AvailabilityUnknown + 1];
        foreach (var moment in changes.GroupBy(c => c.TimeMs))
        {
            foreach (var change in moment)
            {
                nodes[(int)change.State] += change.Nodes;
            }

            var state = Judge(nodes, moment.Key < completeMs ? Math.Max(1, nodes.Sum()) : needs);
            if (past is not null || state != ServiceState.Unknown)
            {
                past ??= new ServicePast { SinceMs = moment.Key };
                past.Change(state, moment.Key);
            }
        }

        return past ?? Unwatched(nowMs);
    }

    /// <summary>The past of a service that nobody watched.</summary>
    public static ServicePast Unwatched(long nowMs) =>
        new() { SinceMs = nowMs, Spells = { new ServiceSpell { State = ServiceState.Unknown, FromMs = nowMs } } };

    public static ServiceState State(this ServicePast past) =>
        past.Spells is [.., { ToMs: 0 } last] ? last.State : ServiceState.Works;

    /// <summary>Adds that it is in this state from now on.</summary>
    public static void Change(this ServicePast past, ServiceState state, long timeMs)
    {
        if (state == past.State())
        {
            return;
        }

        if (past.Spells is [.., { ToMs: 0 } last])
        {
            last.ToMs = timeMs;
        }

        if (past.Spells is [.., var before] && before.State == state && before.ToMs == timeMs)
        {
            before.ToMs = 0;
        }
        else if (state != ServiceState.Works)
        {
            past.Spells.Add(new ServiceSpell { State = state, FromMs = timeMs });
        }
    }

    /// <summary>Length of the part of a spell that is within a time; 0: none.</summary>
    public static long Within(this ServiceSpell spell, long fromMs, long toMs) =>
        Math.Max(0, Math.Min(spell.ToMs == 0 ? toMs : spell.ToMs, toMs) - Math.Max(spell.FromMs, fromMs));

    /// <summary>The share of a time in which it worked, 0 to 1, of what was watched and not announced; NaN: nothing was.</summary>
    public static double Availability(this ServicePast past, long fromMs, long toMs)
    {
        var begin = Math.Max(fromMs, past.SinceMs);
        var excused = past.Spells.Where(s => s.State is ServiceState.Unknown or ServiceState.Maintenance).Sum(s => s.Within(begin, toMs));
        var away = past.Spells.Where(s => s.State is ServiceState.Limited or ServiceState.Down).Sum(s => s.Within(begin, toMs));
        var counted = toMs - begin - excused;
        return counted <= 0 ? double.NaN : (double)(counted - away) / counted;
    }

    private static string? Unmatched(ServiceParts parts, List<FleetRow> nodes, List<string> checks)
    {
        if (parts.Check.Length + parts.Node.Length == 0)
        {
            return nodes.Exists(NodeFilter.Parse(parts.Nodes).Matches) ? null : $"no node matches \"{parts.Nodes}\"";
        }

        var (noun, name, names, comparer) = parts.Check.Length > 0
            ? ("check", parts.Check, checks, StringComparer.Ordinal)
            : ("node", parts.Node, nodes.ConvertAll(n => n.Name), StringComparer.OrdinalIgnoreCase);

        // Checks are named after their host by default, so a name often lacks only its domain.
        var longer = names.Find(n => n.StartsWith(name + ".", StringComparison.OrdinalIgnoreCase));
        return names.Contains(name, comparer) ? null
            : $"no {noun} is named \"{name}\"{(longer is null ? DidYouMean.Hint(name, names) : $"; did you mean {longer}?")}";
    }

    /// <param name="nodes">Number of its nodes in each <see cref="AvailabilityState"/>.</param>
    private static ServiceState Judge(int[] nodes, int needs)
    {
        var up = nodes[(int)AvailabilityState.AvailabilityUp] + nodes[(int)AvailabilityState.AvailabilitySuspect];
        var off = nodes[(int)AvailabilityState.AvailabilityExpectedOff];
        var unknown = nodes[(int)AvailabilityState.AvailabilityUnknown];
        return up >= needs ? ServiceState.Works
            : up + off >= needs ? ServiceState.Maintenance
            : up + off + unknown >= needs || unknown == nodes.Sum() ? ServiceState.Unknown
            : up > 0 ? ServiceState.Limited
            : ServiceState.Down;
    }
}
