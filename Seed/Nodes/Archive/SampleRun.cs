namespace ClusterMonitor.Seed.Nodes.Archive;

/// <summary>Samples of one incarnation and schema, ascending in time.</summary>
/// <param name="Incarnation">The run of the agent that took them.</param>
/// <param name="Sealed">Seen on the live lane only; a block of the agent with the same seconds is the better one.</param>
/// <param name="Samples">At least one.</param>
/// <param name="Columns">The decoded columns of the schema, ascending; null: all.</param>
internal sealed record SampleRun(ulong Incarnation, bool Sealed, MetricSchema Schema, SampleColumns Samples, int[]? Columns = null)
{
    /// <summary>Number of samples.</summary>
    public int Count => Samples.Count;

    public long FirstMs => Samples.Times[0];

    public long LastMs => Samples.Times[^1];

    /// <summary>Decodes a block of the journal.</summary>
    /// <param name="columns">Those of the schema to decode, ascending; null: all, and the processes.</param>
    /// <param name="reader">The reader of the last block, which is used again.</param>
    /// <exception cref="InvalidDataException">It is malformed.</exception>
    public static SampleRun Of(
        in StoredBlock stored, MetricSchema schema, int[]? columns, bool withProcesses, ref SampleBlockReader? reader)
    {
        reader = SampleBlock.Open(stored.Block, reader);
        return reader.Columns == schema.Count
            ? new SampleRun(stored.Incarnation, stored.SealedBySeed, schema, reader.ReadColumns(columns, withProcesses), columns)
            : throw new InvalidDataException($"a block of {reader.Columns} columns names a schema of {schema.Count}");
    }

    /// <summary>The stored integers of a decoded column.</summary>
    /// <param name="column">Its place in the schema.</param>
    public long[] Values(int column) => Samples.Values[Columns is null ? column : Array.BinarySearch(Columns, column)];

    /// <summary>All samples, each once: a live sample is dropped where the agent's own block has its second.</summary>
    /// <param name="kept">Runs that were merged before.</param>
    /// <param name="blocks">New blocks: between the first and the last sample of an agent's block there is nothing but that
    /// block.</param>
    public static List<SampleRun> Distinct(IReadOnlyList<SampleRun> kept, IReadOnlyList<SampleRun> blocks)
    {
        var runs = kept.Concat(blocks).Where(r => !r.Sealed).ToList();
        foreach (var life in kept.Concat(blocks).Where(r => r.Sealed).GroupBy(r => r.Incarnation))
        {
            var taken = kept.Where(r => r.Incarnation == life.Key && !r.Sealed).SelectMany(r => r.Samples.Times).ToHashSet();
            var spans = blocks.Where(b => b.Incarnation == life.Key && !b.Sealed).ToList();
            runs.AddRange(life
                .Select(run => run.Where(time => !spans.Exists(s => time >= s.FirstMs && time <= s.LastMs) && taken.Add(time)))
                .OfType<SampleRun>());
        }

        return runs;
    }

    /// <summary>
    /// The same, with one run for each incarnation and schema; more only where its clock stepped back.
    /// </summary>
    public static List<SampleRun> Merge(IReadOnlyList<SampleRun> kept, IReadOnlyList<SampleRun> blocks)
    {
        var runs = new List<SampleRun>();
        foreach (var same in Distinct(kept, blocks).GroupBy(r => (r.Incarnation, r.Sealed, r.Schema.Hash)))
        {
            var lots = same.Select(p => p.Samples).ToList();
            var waiting = Rows(lots);
            while (waiting.Count > 0)
            {
                // A second sample of the same second goes to a run of its own.
                var run = new List<SamplePiece>();
                var again = new List<(long TimeMs, int Lot, int Row)>();
                var last = long.MinValue;
                foreach (var row in waiting)
                {
                    if (row.TimeMs == last)
                    {
                        again.Add(row);
                        continue;
                    }

                    last = row.TimeMs;
                    Append(run, row.Lot, row.Row);
                }

                runs.Add(same.First() with { Samples = SampleColumns.Gather(lots, run) });
                waiting = again;
            }
        }

        runs.Sort((a, b) => a.FirstMs.CompareTo(b.FirstMs));
        return runs;
    }

    /// <summary>The samples within [<paramref name="fromMs"/>, <paramref name="toMs"/>), or null.</summary>
    public SampleRun? Within(long fromMs, long toMs)
    {
        var first = FirstAt(fromMs);
        return Gather([new SamplePiece(0, first, FirstAt(toMs) - first)]);
    }

    private SampleRun? Where(Func<long, bool> isWanted)
    {
        var pieces = new List<SamplePiece>();
        for (var i = 0; i < Count; i++)
        {
            if (isWanted(Samples.Times[i]))
            {
                Append(pieces, 0, i);
            }
        }

        return Gather(pieces);
    }

    private SampleRun? Gather(IReadOnlyList<SamplePiece> pieces) =>
        pieces.Sum(p => p.Count) switch
        {
            0 => null,
            var count when count == Count => this,
            _ => this with { Samples = SampleColumns.Gather([Samples], pieces) },
        };

    private int FirstAt(long timeMs)
    {
        var found = Array.BinarySearch(Samples.Times, timeMs);
        return found < 0 ? ~found : found;
    }

    /// <summary>All samples by time; what came first stays first.</summary>
    private static List<(long TimeMs, int Lot, int Row)> Rows(List<SampleColumns> lots)
    {
        var rows = new List<(long TimeMs, int Lot, int Row)>(lots.Sum(l => l.Count));
        var isAscending = true;
        for (var lot = 0; lot < lots.Count; lot++)
        {
            var times = lots[lot].Times;
            isAscending &= lot == 0 || times[0] >= lots[lot - 1].Times[^1];
            rows.AddRange(times.Select((time, row) => (time, lot, row)));
        }

        return isAscending ? rows : [.. rows.OrderBy(r => r.TimeMs)];
    }

    private static void Append(List<SamplePiece> pieces, int lot, int row)
    {
        if (pieces.Count > 0 && pieces[^1] is var last && last.Lot == lot && last.From + last.Count == row)
        {
            pieces[^1] = last with { Count = last.Count + 1 };
        }
        else
        {
            pieces.Add(new SamplePiece(lot, row, 1));
        }
    }
}
