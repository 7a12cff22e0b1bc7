using System.Numerics;

namespace ClusterMonitor.Messages.Metrics.Dense;

/// <summary>
/// Selects the most compact encoding for a column. A subset of the rows is enough to detect correlations between columns. The result is
/// stored with the column, so readers do not depend on this search.
/// </summary>
/// <param name="rowCount">The number of rows in each column.</param>
/// <param name="searchDistance">The number of preceding columns to search for correlations.</param>
internal sealed class DenseEncodingSelector(int rowCount, int searchDistance)
{
    private const int MaxSampledRows = 256;
    private const int WindowSize = 32;

    /// <summary>The maximum number of other columns that must be decoded to read one column.</summary>
    private const int MaxDependencies = 4;

    /// <summary>The estimated cost of learning the frequency of one symbol, in bits.</summary>
    private const double LearningCostBits = 5;

    /// <summary>The minimum number of bits per row that a term must save, because each term requires decoding another column.</summary>
    private const double MinSavedBitsPerRow = 0.3;

    /// <summary>
    /// A companion column is used only if it reduces the cost of the residual classes to at most this fraction. The margin is needed
    /// because the column's own previous rows already predict many of the classes.
    /// </summary>
    private const double MaxCompanionCostRatio = 0.8;

    /// <summary>
    /// A lookup table for n * log2(n). The Shannon entropy of n symbols is the entry for n minus the sum of the entries for each symbol's
    /// count.
    /// </summary>
    private static readonly double[] NLogN = [0, .. Enumerable.Range(1, MaxSampledRows).Select(n => n * Math.Log2(n))];

    /// <summary>The differences between consecutive entries of <see cref="NLogN"/>.</summary>
    private static readonly double[] NLogNDeltas = [.. Enumerable.Range(0, MaxSampledRows).Select(n => NLogN[n + 1] - NLogN[n])];

    private readonly int[] _sampledRows = SelectSampleRows(rowCount);
    private readonly RecentColumns<Candidate> _previousColumns = new(searchDistance);
    private readonly int[] _counts = new int[(ResidualModel.EscapeClass + 1) * (ResidualModel.EscapeClass + 1)];
    private readonly int[] _lengthCounts = new int[65];

    public DenseEncoding SelectEncoding(long[] values)
    {
        if (_sampledRows.Length == 0)
        {
            return new DenseEncoding(DenseEncoding.Delta, 0, []);
        }

        var deltas = ComputeDeltas(values);
        var model = DenseEncoding.Delta;
        var minBits = EstimateBits(deltas);
        var residuals = deltas;
        EvaluateModel(DenseEncoding.Level, [.. _sampledRows.Select(r => unchecked(values[r] - values[0]))]);
        EvaluateModel(
            DenseEncoding.DeltaOfDelta, [.. _sampledRows.Select((r, i) => unchecked(deltas[i] - (values[r - 1] - values[r - 2])))]);
        var terms = SelectTerms(deltas, ref minBits, ref residuals);
        if (terms.Count > 0)
        {
            model = DenseEncoding.Delta;
        }
        else if (EstimateRecentModelBits(values, deltas) < minBits)
        {
            return new DenseEncoding(DenseEncoding.Recent, 0, []);
        }

        return new DenseEncoding(model, SelectCompanion(residuals, terms), [.. terms]);

        void EvaluateModel(int candidateModel, long[] candidateResiduals)
        {
            if (EstimateBits(candidateResiduals) is var bits && bits < 0.98 * minBits)
            {
                model = candidateModel;
                minBits = bits;
                residuals = candidateResiduals;
            }
        }
    }

    /// <summary>Registers the next column. Pass null for a column that cannot be referenced.</summary>
    public void Add(DenseReferenceColumn? column, DenseEncoding? encoding)
    {
        if (column is null || encoding is null || _sampledRows.Length == 0)
        {
            _previousColumns.Add(null);
            return;
        }

        var dependencies = new HashSet<int> { _previousColumns.Count };
        foreach (var distance in encoding.Terms.Select(t => t.Distance).Append(encoding.CompanionDistance).Where(b => b > 0))
        {
            dependencies.UnionWith(_previousColumns[^distance]!.Dependencies);
        }

        _previousColumns.Add(new Candidate(ComputeDeltas(column.Values), [.. _sampledRows.Select(r => column.Trace[r])], dependencies));
    }

    /// <summary>Greedily adds correlated columns as terms while each one reduces the estimated size.</summary>
    private List<DenseTerm> SelectTerms(long[] deltas, ref double minBits, ref long[] residuals)
    {
        var terms = new List<DenseTerm>();
        var scratch = new long[deltas.Length];
        var remaining = deltas;

        // Most columns are uncorrelated and can be rejected after checking a few rows.
        var (start, count) = deltas.Length == MaxSampledRows ? (3 * WindowSize, 2 * WindowSize) : (0, deltas.Length);
        while (terms.Count < DenseEncoding.MaxTerms)
        {
            var best = default(DenseTerm);
            var maxBits = minBits - (MinSavedBitsPerRow * _sampledRows.Length) - (LearningCostBits * _sampledRows.Length / rowCount);
            var baselineBits = EstimateBits(remaining.AsSpan(start, count));
            foreach (var (distance, candidate) in GetCandidates(terms))
            {
                for (var slope = -1; slope <= 1; slope += 2)
                {
                    Subtract(remaining.AsSpan(start, count), candidate.Deltas.AsSpan(start, count), slope, scratch);
                    if (EstimateBits(scratch.AsSpan(0, count)) > baselineBits)
                    {
                        continue;
                    }

                    Subtract(remaining, candidate.Deltas, slope, scratch);
                    if (EstimateBits(scratch) is var bits && bits < maxBits)
                    {
                        best = new DenseTerm(distance, slope);
                        maxBits = bits;
                    }
                }
            }

            if (best.Distance == 0)
            {
                break;
            }

            terms.Add(best);
            residuals = new long[deltas.Length];
            Subtract(remaining, _previousColumns[^best.Distance]!.Deltas, best.Slope, residuals);
            minBits = maxBits;
            remaining = residuals;
        }

        return terms;
    }

    /// <summary>Returns the distance to the column that best predicts the residuals, or 0 if there is none.</summary>
    private int SelectCompanion(long[] residuals, List<DenseTerm> terms)
    {
        var combinedBits = residuals.Aggregate(0UL, (a, r) => a | ResidualModel.GetMagnitude(r));
        var trailingZeros = combinedBits == 0 ? 0 : BitOperations.TrailingZeroCount(combinedBits);
        var baseBits = Math.Max(0, ResidualModel.GetBitLength(combinedBits) - trailingZeros - ResidualModel.EscapeClass);
        byte[] classes =
            [.. residuals.Select(
                r => (byte)Math.Max(r == 0 ? 0 : 1, ResidualModel.GetBitLength(ResidualModel.GetMagnitude(r)) - trailingZeros - baseBits))];
        var best = 0;
        var minBits = MaxCompanionCostRatio * EstimateBits(classes, null);
        foreach (var (distance, candidate) in GetCandidates(terms))
        {
            if (EstimateBits(classes, candidate.Trace) is var bits && bits < minBits)
            {
                best = distance;
                minBits = bits;
            }
        }

        return best;
    }

    private IEnumerable<(int Back, Candidate Column)> GetCandidates(List<DenseTerm> terms)
    {
        var dependencies = terms.SelectMany(t => _previousColumns[^t.Distance]!.Dependencies).ToHashSet();
        var searched = 0;
        for (var distance = 1; distance <= _previousColumns.Count && searched < searchDistance; distance++)
        {
            if (_previousColumns[^distance] is { } column)
            {
                searched++;
                if (dependencies.Count + column.Dependencies.Count(c => !dependencies.Contains(c)) <= MaxDependencies)
                {
                    yield return (distance, column);
                }
            }
        }
    }

    /// <summary>
    /// Estimates the encoded size of the residuals as the entropy of their bit lengths plus their mantissa bits, excluding common trailing
    /// zeros.
    /// </summary>
    private double EstimateBits(ReadOnlySpan<long> residuals)
    {
        Array.Clear(_lengthCounts);
        var combinedBits = 0UL;
        foreach (var residual in residuals)
        {
            var magnitude = ResidualModel.GetMagnitude(residual);
            combinedBits |= magnitude;
            _lengthCounts[ResidualModel.GetBitLength(magnitude)]++;
        }

        var trailingZeros = combinedBits == 0 ? 0 : BitOperations.TrailingZeroCount(combinedBits);
        var learningCost = LearningCostBits * residuals.Length / rowCount;
        var bits = NLogN[residuals.Length];
        for (var length = 0; length <= ResidualModel.GetBitLength(combinedBits); length++)
        {
            if (_lengthCounts[length] is var n and > 0)
            {
                bits += (n * (length == 0 ? 0 : length - trailingZeros - 0.5)) - NLogN[n] + learningCost;
            }
        }

        return bits;
    }

    /// <summary>Estimates the encoded size of the residual classes, conditioned on the classes of another column.</summary>
    private double EstimateBits(byte[] classes, byte[]? companionTrace)
    {
        Array.Clear(_counts);
        Array.Clear(_lengthCounts);
        var bits = 0.0;
        var distinctSymbols = 0;
        for (var i = 0; i < classes.Length; i++)
        {
            var companionClass = companionTrace is null ? 0 : companionTrace[i] & ResidualModel.EscapeClass;
            ref var n = ref _counts[(companionClass << 4) + classes[i]];
            distinctSymbols += n == 0 ? 1 : 0;
            bits += NLogNDeltas[_lengthCounts[companionClass]++] - NLogNDeltas[n++];
        }

        return bits + (distinctSymbols * LearningCostBits * _sampledRows.Length / rowCount);
    }

    private double EstimateRecentModelBits(long[] values, long[] deltas)
    {
        var recent = new RecentValues();
        Span<int> indexCounts = stackalloc int[RecentValues.Capacity + 1];
        var bits = NLogN[_sampledRows.Length];
        for (var i = 0; i < _sampledRows.Length; i++)
        {
            var value = values[_sampledRows[i]];
            var recentIndex = recent.IndexOf(value);
            indexCounts[recentIndex]++;
            bits += recentIndex == RecentValues.Capacity ? 3 + ResidualModel.GetBitLength(ResidualModel.GetMagnitude(deltas[i])) : 0;
            recent.MoveToFront(value, recentIndex);
        }

        foreach (var n in indexCounts)
        {
            bits -= NLogN[n];
        }

        return bits;
    }

    private long[] ComputeDeltas(long[] values)
    {
        var deltas = new long[_sampledRows.Length];
        for (var i = 0; i < deltas.Length; i++)
        {
            deltas[i] = unchecked(values[_sampledRows[i]] - values[_sampledRows[i] - 1]);
        }

        return deltas;
    }

    private static void Subtract(ReadOnlySpan<long> source, ReadOnlySpan<long> deltas, int slope, Span<long> destination)
    {
        for (var i = 0; i < source.Length; i++)
        {
            destination[i] = unchecked(source[i] - (slope * deltas[i]));
        }
    }

    /// <summary>Selects windows of rows from across the whole column, because a metric's behavior can change within an hour.</summary>
    private static int[] SelectSampleRows(int rowCount)
    {
        // Each sampled row needs two preceding rows.
        var availableRows = Math.Max(0, rowCount - 2);
        if (availableRows <= MaxSampledRows)
        {
            return [.. Enumerable.Range(2, availableRows)];
        }

        const int WindowCount = MaxSampledRows / WindowSize;
        return [.. Enumerable.Range(0, MaxSampledRows)
            .Select(i => 2 + ((availableRows - WindowSize) * (i / WindowSize) / (WindowCount - 1)) + (i % WindowSize))];
    }

    /// <summary>The sampled rows of a preceding column that the current column can reference.</summary>
    private sealed record Candidate(long[] Deltas, byte[] Trace, HashSet<int> Dependencies);
}
