using ClusterMonitor.Messages.Metrics.Dense;

namespace ClusterMonitor.Seed.Nodes.Archive;

/// <summary>The two rows of an hour and the runs that they hold. Pure.</summary>
internal static class RawHourCodec
{
    /// <summary>A reader of an instant decodes the chunks of the minute before it: two.</summary>
    private const long LeadChunkMs = 60_000;

    /// <summary>Both rows; a row without columns is null.</summary>
    public static (RawHour? Summary, RawHour Others) Encode(IReadOnlyList<SampleRun> runs)
    {
        var lead = new RawHour();
        var rest = new RawHour();
        foreach (var run in runs.SelectMany(Parts))
        {
            var summary = VitalsReader.Of(run.Schema).Columns();
            if (summary.Length > 0)
            {
                lead.Runs.Add(Lead(run, summary));
            }

            rest.Runs.Add(Rest(run, [.. Enumerable.Range(0, run.Schema.Count).Except(summary)]));
        }

        return (lead.Runs.Count > 0 ? lead : null, rest);
    }

    /// <summary>All runs of an hour again.</summary>
    /// <param name="lead">Row of tier 0, or null.</param>
    /// <param name="rest">Row of tier 1.</param>
    /// <param name="schemaOf">Gives the schema of a hash.</param>
    /// <exception cref="InvalidDataException">A row is malformed, or the two do not belong together.</exception>
    public static List<SampleRun> Decode(RawHour? lead, RawHour rest, Func<ulong, MetricSchema?> schemaOf)
    {
        var runs = new List<SampleRun>();
        foreach (var run in rest.Runs)
        {
            var schema = schemaOf(run.SchemaHash)
                ?? throw new InvalidDataException($"an archived hour names schema {run.SchemaHash:x16}, which is not there");
            runs.Add(Decode(run, lead, schema, null, withProcesses: true));
            if (runs[^1].Count != run.Samples)
            {
                throw new InvalidDataException($"a run of an archived hour has {runs[^1].Count} samples, not {run.Samples}");
            }
        }

        return runs;
    }

    /// <summary>Decodes a run.</summary>
    /// <param name="other">The other row of the hour, for columns that the run lacks; null: they are missing.</param>
    /// <param name="columns">Those of the schema to decode, ascending; null: all.</param>
    /// <exception cref="InvalidDataException">A row is malformed, or the two do not belong together.</exception>
    public static SampleRun Decode(RawRun run, RawHour? other, MetricSchema schema, int[]? columns, bool withProcesses)
    {
        var values = new long[columns?.Length ?? schema.Count][];
        var samples = Read(run, schema, columns, withProcesses, values);
        if (other?.Runs.FirstOrDefault(r => IsSame(r, run)) is { } beside
            && !Read(beside, schema, columns, withProcesses: false, values).Times.AsSpan().SequenceEqual(samples.Times))
        {
            throw new InvalidDataException("the two rows of an archived hour are of different samples");
        }

        for (var c = 0; c < values.Length; c++)
        {
            if (values[c] is null)
            {
                // The row that has it is lost; what is left of the hour is not.
                Array.Fill(values[c] = new long[samples.Count], MetricValue.Missing);
            }
        }

        return new SampleRun(run.Incarnation, run.SealedBySeed, schema, samples with { Values = values }, columns);
    }

    /// <summary>Whether two rows of an hour cover the same samples. After a clock was set back, several runs start alike.</summary>
    public static bool IsSame(RawRun a, RawRun b) =>
        a.Incarnation == b.Incarnation && a.SchemaHash == b.SchemaHash && a.SealedBySeed == b.SealedBySeed && a.FirstMs == b.FirstMs
            && a.LastMs == b.LastMs && a.Samples == b.Samples;

    /// <summary>As many samples as a block may have values for: a machine of hundreds of processors has thousands of columns.</summary>
    private static IEnumerable<SampleRun> Parts(SampleRun run)
    {
        var most = SampleBlock.MaxValues / Math.Max(1, run.Schema.Count);
        return run.Count <= most
            ? [run]
            : Enumerable.Range(0, (run.Count + most - 1) / most)
                .Select(part => run with
                {
                    Samples = SampleColumns.Gather(
                        [run.Samples], [new SamplePiece(0, part * most, Math.Min(most, run.Count - (part * most)))]),
                });
    }

    /// <summary>Puts the wanted columns that a run has into their places, and returns all else of it.</summary>
    private static SampleColumns Read(RawRun run, MetricSchema schema, int[]? columns, bool withProcesses, long[][] into)
    {
        if (run.Chunks.Count == 0 || run.Columns.Any(c => c < 0 || c >= schema.Count))
        {
            throw new InvalidDataException("a run of an archived hour has no samples, or columns that its schema lacks");
        }

        int[] wanted =
            [.. Enumerable.Range(0, run.Columns.Count).Where(c => columns is null || Array.BinarySearch(columns, run.Columns[c]) >= 0)];
        var chunks = run.Chunks.Select(c => SampleBlock.Open(c.Block.Memory)).ToList();
        if (chunks.Find(c => c.Columns != run.Columns.Count) is { } other)
        {
            throw new InvalidDataException($"a chunk of an archived hour has {other.Columns} columns, not {run.Columns.Count}");
        }

        var all = SampleColumns.Gather(
            [.. chunks.Select(c => c.ReadColumns(wanted, withProcesses))],
            [.. chunks.Select((c, lot) => new SamplePiece(lot, 0, c.Count))]);
        for (var i = 0; i < wanted.Length; i++)
        {
            var column = run.Columns[wanted[i]];
            into[columns is null ? column : Array.BinarySearch(columns, column)] = all.Values[i];
        }

        return all;
    }

    private static RawRun Lead(SampleRun run, int[] columns)
    {
        var row = Head(run, columns);
        var times = run.Samples.Times;
        for (var from = 0; from < times.Length;)
        {
            var chunk = ArchiveTimes.Floor(times[from], LeadChunkMs);
            var to = from;
            while (to < times.Length && times[to] < chunk + LeadChunkMs)
            {
                to++;
            }

            var block = SampleBlock.EncodeColumns(
                run.Schema.Hash, times[from..to], [.. columns.Select(c => run.Samples.Values[c][from..to])]);
            row.Chunks.Add(new RawChunk { FirstMs = times[from], Block = UnsafeByteOperations.UnsafeWrap(block) });
            from = to;
        }

        return row;
    }

    private static RawRun Rest(SampleRun run, int[] columns)
    {
        var row = Head(run, columns);
        var block = DenseBlock.Encode(run.Schema.Hash, run.Samples with { Values = [.. columns.Select(c => run.Samples.Values[c])] });
        row.Chunks.Add(new RawChunk { FirstMs = row.FirstMs, Block = UnsafeByteOperations.UnsafeWrap(block) });
        row.LastValues.Add(run.Samples.Row(run.Count - 1));
        return row;
    }

    private static RawRun Head(SampleRun run, int[] columns)
    {
        var row = new RawRun
        {
            Incarnation = run.Incarnation,
            SchemaHash = run.Schema.Hash,
            SealedBySeed = run.Sealed,
            FirstMs = run.FirstMs,
            LastMs = run.LastMs,
            Samples = run.Count,
        };
        row.Columns.Add(columns);
        return row;
    }
}
