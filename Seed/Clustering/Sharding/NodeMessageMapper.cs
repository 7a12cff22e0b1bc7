using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Fleet.Nodes;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Clustering.Sharding;

/// <summary>Converts agent requests and history locations to and from the messages exchanged between seeds.</summary>
internal static class NodeMessageMapper
{
    private const int MinDeflatedDescriptors = 16;

    public static NodeUpdate ToProto(BackfillStored backfill) => new()
    {
        Backfill = new SampledPeriods
        {
            FromMs = { backfill.Periods.Select(period => period.FromMs) },
            ToMs = { backfill.Periods.Select(period => period.ToMs) },
        },
    };

    public static BackfillStored FromProto(string nodeId, SampledPeriods periods) =>
        new(nodeId, [.. periods.FromMs.Zip(periods.ToMs, (fromMs, toMs) => new SampledPeriod(fromMs, toMs))]);

    /// <summary>Converts an agent request. The request ID is omitted because the node actor assigns a new one.</summary>
    public static NodeCommand ToProto(AgentRequest agentRequest) => agentRequest.CreateMessage(0) switch
    {
        ProcessesRequest request => new NodeCommand { Processes = request },
        HostEventsRequest request => new NodeCommand { HostEvents = request },
        WorkloadsRequest request => new NodeCommand { Workloads = request },
        JobRunRequest jobReport => new NodeCommand { Job = jobReport },
        AgentActionRequest action => new NodeCommand { Action = action },
        var other => throw new ArgumentException($"unsupported request type {other.GetType().Name}", nameof(agentRequest)),
    };

    public static AgentRequest FromProto(string nodeId, NodeCommand order) => order.CommandCase switch
    {
        NodeCommand.CommandOneofCase.Processes => new AgentRequest(nodeId, requestId => new ProcessesRequest { RequestId = requestId }),
        NodeCommand.CommandOneofCase.HostEvents => AgentRequest.ForHostEvents(nodeId, order.HostEvents.AfterSequence),
        NodeCommand.CommandOneofCase.Workloads =>
            new AgentRequest(nodeId, requestId => new WorkloadsRequest { RequestId = requestId, Kind = order.Workloads.Kind })
            {
                IsSupported = AgentRequest.SupportsWorkloads,
            },
        NodeCommand.CommandOneofCase.Action => new AgentRequest(nodeId, id => new AgentActionRequest(order.Action) { RequestId = id })
        {
            IsSupported = AgentRequest.SupportsActions,
        },
        _ => new AgentRequest(
            nodeId, requestId => new JobRunRequest { RequestId = requestId, Run = order.Job.Run })
        { IsSupported = AgentRequest.SupportsWorkloads },
    };

    /// <param name="response">The node actor's response to <see cref="GetHistoryContext"/>.</param>
    public static HistoryIndexResponse ToProto(HistoryIndexRequest request, object response)
    {
        var locations = new HistoryIndexResponse { RequestId = request.RequestId };
        if (response is not HistoryContext context)
        {
            locations.Refusal = (response as QueryRefused)?.Text ?? response.GetType().Name;
            return locations;
        }

        locations.Name = context.Name;
        locations.OldestMs = context.OldestTimestampMs;
        locations.NewestMs = context.NewestTimestampMs;
        locations.NowMs = context.NowMs;
        locations.GapFirstMs = context.Gap?.FirstMs ?? 0;
        locations.GapLastMs = context.Gap?.LastMs ?? 0;
        var schemas = context.Tail.Select(e => e.Schema).Append(context.LatestSchema).OfType<MetricSchema>()
            .Aggregate(context.Schemas, (log, schema) => log.Add(schema));
        var knownHashes = request.Schemas.ToHashSet();
        locations.Hashes.Add(schemas.Hashes.Reverse());
        foreach (var schema in schemas.ToProto(hash => !knownHashes.Contains(hash)))
        {
            locations.Schemas.Add(schema.Descriptors.Count >= MinDeflatedDescriptors ? CompressedSchema.Deflate(schema) : schema);
        }

        if (context.LatestSchema is { } newest)
        {
            locations.Newest = newest.Hash;
        }

        locations.Spans.Add(context.JournalRuns.Select(h => new JournalSpan
        {
            From = h.Range.From,
            To = h.Range.To,
            FirstMs = h.FirstTimestampMs,
            LastMs = h.LastTimestampMs,
        }));
        locations.Tail.Add(context.Tail.Where(e => e.TimeMs < request.ToMs).Select(e => ToProto(e.Incarnation, e.Schema, e.ToSample())));
        return locations;
    }

    /// <param name="schemas">The schemas that were listed in the request.</param>
    public static HistoryContext FromProto(string nodeId, HistoryIndexResponse locations, SchemaLog schemas)
    {
        foreach (var schema in locations.Schemas.Select(CompressedSchema.Inflate))
        {
            schemas = schemas.Add(
                SchemaDelta.Resolve(schema, schemas.Find) ?? throw new InvalidDataException($"schema {schema.BaseHash:x16} not found"));
        }

        var tailSchemas = locations.Tail.Select(s => s.SchemaHash).Distinct().Select(schemas.Find).OfType<MetricSchema>()
            .ToDictionary(schema => schema.Hash);
        return new HistoryContext(
            nodeId,
            locations.Name,
            schemas.Retain(locations.Hashes.ToHashSet().Contains),
            locations.HasNewest ? tailSchemas.GetValueOrDefault(locations.Newest) ?? schemas.Find(locations.Newest) : null,
            [.. locations.Spans.Select(s => new JournalRun(new SequenceRange(s.From, s.To), s.FirstMs, s.LastMs))],
            [.. locations.Tail
                .Where(s => tailSchemas.ContainsKey(s.SchemaHash))
                .Select(s => new LiveSampleEntry(s.Incarnation, tailSchemas[s.SchemaHash], FromProto(s)))])
        {
            OldestTimestampMs = locations.OldestMs,
            NewestTimestampMs = locations.NewestMs,
            NowMs = locations.NowMs,
            Gap = locations.GapLastMs == 0 ? null : new HistoryGap(locations.GapFirstMs, locations.GapLastMs),
        };
    }

    private static LiveSample ToProto(ulong incarnation, MetricSchema schema, Sample sample)
    {
        var liveSample = new LiveSample
        {
            Incarnation = incarnation,
            SchemaHash = schema.Hash,
            TimeMs = sample.TimeMs,
            Flags = (uint)sample.Flags,
        };
        liveSample.Values.AddRange(sample.Values);
        foreach (var process in sample.Processes)
        {
            liveSample.Processes.Add(process.ToProto());
        }

        return liveSample;
    }

    private static Sample FromProto(LiveSample liveSample) => new(
        liveSample.TimeMs,
        [.. liveSample.Values],
        [.. liveSample.Processes.Select(ProcessSample.FromProto)],
        (SampleFlags)liveSample.Flags);
}
