using System.Runtime.InteropServices;
using ClusterMonitor.Seed.Nodes;
using ClusterMonitor.Seed.Nodes.History;

namespace ClusterMonitor.Seed.Sharding;

/// <summary>Requests to agents and places of history, as messages between seeds. Pure.</summary>
internal static class NodeWire
{
    /// <summary>The number of the request is left out: the node's actor gives it another one.</summary>
    public static NodeOrder Of(AgentRequest asked) => asked.Wanted(0) switch
    {
        ProcessesWanted wanted => new NodeOrder { Processes = wanted },
        WorkloadsWanted wanted => new NodeOrder { Workloads = wanted },
        JobReported reported => new NodeOrder { Job = reported },
        ActionAsked action => new NodeOrder { Action = action },
        var other => throw new ArgumentException($"no order has a {other.GetType().Name}", nameof(asked)),
    };

    public static AgentRequest Read(string nodeId, NodeOrder order) => order.OrderCase switch
    {
        NodeOrder.OrderOneofCase.Processes => new AgentRequest(nodeId, ask => new ProcessesWanted { Ask = ask }),
        NodeOrder.OrderOneofCase.Workloads => new AgentRequest(nodeId, ask => new WorkloadsWanted { Ask = ask, Kind = order.Workloads.Kind })
        {
            CanAnswer = AgentRequest.HasWorkloads,
        },
        NodeOrder.OrderOneofCase.Action => new AgentRequest(nodeId, ask => new ActionAsked(order.Action) { Ask = ask })
        {
            CanAnswer = AgentRequest.HasActions,
        },
        _ => new AgentRequest(nodeId, ask => new JobReported { Ask = ask, Run = order.Job.Run }) { CanAnswer = AgentRequest.HasWorkloads },
    };

    /// <param name="found">What the aggregate answered to <see cref="GetHistoryContext"/>.</param>
    public static HistoryPlaces Of(HistoryNeeded needed, object found)
    {
        var places = new HistoryPlaces { Ask = needed.Ask };
        if (found is not HistoryContext context)
        {
            places.Refusal = (found as QueryRefused)?.Text ?? found.GetType().Name;
            return places;
        }

        places.Name = context.Name;
        places.OldestMs = context.OldestMs;
        places.NewestMs = context.NewestMs;
        places.NowMs = context.NowMs;
        places.Hashes.Add(context.Schemas.Keys);
        places.Schemas.Add(context.Schemas.Values
            .Append(context.Newest)
            .Concat(context.Tail.Select(e => e.Schema))
            .OfType<MetricSchema>()
            .Where(s => !needed.Schemas.Contains(s.Hash))
            .DistinctBy(s => s.Hash)
            .Select(s => s.ToProto()));
        if (context.Newest is { } newest)
        {
            places.Newest = newest.Hash;
        }

        places.Spans.Add(context.Hot.Select(h => new JournalSpan
        {
            From = h.Place.From,
            To = h.Place.To,
            FirstMs = h.FirstMs,
            LastMs = h.LastMs,
        }));
        places.Tail.Add(context.Tail.Where(e => e.Sample.TimeMs < needed.ToMs).Select(e => Of(e.Incarnation, e.Schema, e.Sample)));
        return places;
    }

    /// <param name="schemas">All that the asker has now.</param>
    public static HistoryContext Read(string nodeId, HistoryPlaces places, IReadOnlyDictionary<ulong, MetricSchema> schemas) => new(
        nodeId,
        places.Name,
        places.Hashes.Where(schemas.ContainsKey).ToDictionary(h => h, h => schemas[h]),
        places.HasNewest ? schemas.GetValueOrDefault(places.Newest) : null,
        [.. places.Spans.Select(s => new HotRun(new SequenceRange(s.From, s.To), s.FirstMs, s.LastMs))],
        [.. places.Tail
            .Where(s => schemas.ContainsKey(s.SchemaHash))
            .Select(s => new LiveEntry(s.Incarnation, schemas[s.SchemaHash], Read(s)))])
    {
        OldestMs = places.OldestMs,
        NewestMs = places.NewestMs,
        NowMs = places.NowMs,
    };

    private static LiveSample Of(ulong incarnation, MetricSchema schema, Sample sample)
    {
        var live = new LiveSample
        {
            Incarnation = incarnation,
            SchemaHash = schema.Hash,
            TimeMs = sample.TimeMs,
            Flags = (uint)sample.Flags,
        };
        live.Values.AddRange(sample.Values);
        foreach (var p in sample.Processes)
        {
            live.Processes.Add(new ProcessEntry
            {
                Pid = p.Pid,
                Name = p.Name,
                CpuPermyriad = p.CpuPermyriad,
                ResidentBytes = p.ResidentBytes,
                Threads = p.Threads,
            });
        }

        return live;
    }

    private static Sample Read(LiveSample live) => new(
        live.TimeMs,
        [.. live.Values],
        ImmutableCollectionsMarshal.AsImmutableArray(live.Processes
            .Select(p => new ProcessSample(p.Pid, p.Name, p.CpuPermyriad, p.ResidentBytes, p.Threads))
            .ToArray()),
        (SampleFlags)live.Flags);
}
