using System.Numerics;

namespace ClusterMonitor.Messages.Metrics.Dense;

/// <summary>
/// Searches for the shortest form of a column, using a part of its rows: relations between columns show there, amounts don't matter. The
/// result is stored with the column, so readers need nothing of this.
/// </summary>
/// <param name="rows">Rows of each column.</param>
/// <param name="neighbours">Number of preceding columns to search.</param>
internal sealed class DenseSearch(int rows, int neighbours)
{
    private const int RowsLookedAt = 256;
    private const int Window = 32;

    /// <summary>Columns that have to be read for one, at most.</summary>
    private const int MostNeeded = 4;

    /// <summary>Cost of learning a symbol's frequency, in bits.</summary>
    private const double Lesson = 5;

    /// <summary>Bits a row that a term must save: a reader of this column has to read the other one too.</summary>
    private const double Worthwhile = 0.3;

    /// <summary>
    /// A companion must reduce the bits of the classes to less than this share: a column's own past predicts much of them too.
    /// </summary>
    private const double Telling = 0.8;

    /// <summary>n * log2(n), by n: the entropy of n symbols is this minus the sum for each kind of symbol (Shannon).</summary>
    private static readonly double[] NLogN = [0, .. Enumerable.Range(1, RowsLookedAt).Select(n => n * Math.Log2(n))];

    /// <summary>The difference to the next entry.</summary>
    private static readonly double[] OneMore = [.. Enumerable.Range(0, RowsLookedAt).Select(n => NLogN[n + 1] - NLogN[n])];

    private readonly int[] _rows = Spread(rows);
    private readonly List<Candidate?> _earlier = [];
    private readonly int[] _counts = new int[(ResidualModel.Other + 1) * (ResidualModel.Other + 1)];
    private readonly int[] _lengths = new int[65];

    /// <summary>The form of the next column.</summary>
    public DenseForm Choose(long[] values)
    {
        if (_rows.Length == 0)
        {
            return new DenseForm(DenseForm.Difference, 0, []);
        }

        var steps = Steps(values);
        var model = DenseForm.Difference;
        var least = Bits(steps);
        var residuals = steps;
        Consider(DenseForm.Level, [.. _rows.Select(r => unchecked(values[r] - values[0]))]);
        Consider(DenseForm.Acceleration, [.. _rows.Select((r, i) => unchecked(steps[i] - (values[r - 1] - values[r - 2])))]);
        var terms = Terms(steps, ref least, ref residuals);
        if (terms.Count > 0)
        {
            model = DenseForm.Difference;
        }
        else if (RecentBits(values, steps) < least)
        {
            return new DenseForm(DenseForm.Recent, 0, []);
        }

        return new DenseForm(model, Companion(residuals, terms), [.. terms]);

        void Consider(int other, long[] with)
        {
            if (Bits(with) is var bits && bits < 0.98 * least)
            {
                model = other;
                least = bits;
                residuals = with;
            }
        }
    }

    /// <summary>Adds the next column; null if no column may refer to it.</summary>
    public void Add(DenseNeighbour? column, DenseForm? form)
    {
        if (column is null || form is null || _rows.Length == 0)
        {
            _earlier.Add(null);
            return;
        }

        var needs = new HashSet<int> { _earlier.Count };
        foreach (var back in form.Terms.Select(t => t.Back).Append(form.Companion).Where(b => b > 0))
        {
            needs.UnionWith(_earlier[^back]!.Needs);
        }

        _earlier.Add(new Candidate(Steps(column.Values), [.. _rows.Select(r => column.Trace[r])], needs));
    }

    /// <summary>Adds what goes with the column, as long as that pays.</summary>
    private List<DenseTerm> Terms(long[] steps, ref double least, ref long[] residuals)
    {
        var terms = new List<DenseTerm>();
        var rest = new long[steps.Length];
        var left = steps;

        // Most columns are unrelated, which a few rows show.
        var (from, count) = steps.Length == RowsLookedAt ? (3 * Window, 2 * Window) : (0, steps.Length);
        while (terms.Count < DenseForm.MostTerms)
        {
            var best = default(DenseTerm);
            var limit = least - (Worthwhile * _rows.Length) - (Lesson * _rows.Length / rows);
            var glance = Bits(left.AsSpan(from, count));
            foreach (var (back, other) in Candidates(terms))
            {
                for (var slope = -1; slope <= 1; slope += 2)
                {
                    Subtract(left.AsSpan(from, count), other.Steps.AsSpan(from, count), slope, rest);
                    if (Bits(rest.AsSpan(0, count)) > glance)
                    {
                        continue;
                    }

                    Subtract(left, other.Steps, slope, rest);
                    if (Bits(rest) is var bits && bits < limit)
                    {
                        best = new DenseTerm(back, slope);
                        limit = bits;
                    }
                }
            }

            if (best.Back == 0)
            {
                break;
            }

            terms.Add(best);
            residuals = new long[steps.Length];
            Subtract(left, _earlier[^best.Back]!.Steps, best.Slope, residuals);
            least = limit;
            left = residuals;
        }

        return terms;
    }

    /// <summary>The column whose residuals predict these best, or 0.</summary>
    private int Companion(long[] residuals, List<DenseTerm> terms)
    {
        var all = residuals.Aggregate(0UL, (a, r) => a | ResidualModel.Size(r));
        var spare = all == 0 ? 0 : BitOperations.TrailingZeroCount(all);
        var longest = Math.Max(0, ResidualModel.Length(all) - spare - ResidualModel.Other);
        byte[] classes =
            [.. residuals.Select(r => (byte)Math.Max(r == 0 ? 0 : 1, ResidualModel.Length(ResidualModel.Size(r)) - spare - longest))];
        var best = 0;
        var least = Telling * Bits(classes, null);
        foreach (var (back, other) in Candidates(terms))
        {
            if (Bits(classes, other.Trace) is var bits && bits < least)
            {
                best = back;
                least = bits;
            }
        }

        return best;
    }

    private IEnumerable<(int Back, Candidate Column)> Candidates(List<DenseTerm> terms)
    {
        var needed = terms.SelectMany(t => _earlier[^t.Back]!.Needs).ToHashSet();
        var looked = 0;
        for (var back = 1; back <= _earlier.Count && looked < neighbours; back++)
        {
            if (_earlier[^back] is { } column)
            {
                looked++;
                if (needed.Count + column.Needs.Count(c => !needed.Contains(c)) <= MostNeeded)
                {
                    yield return (back, column);
                }
            }
        }
    }

    /// <summary>
    /// Estimated size of residuals: the entropy of their lengths, and the bits below the highest without the common ones.
    /// </summary>
    private double Bits(ReadOnlySpan<long> residuals)
    {
        Array.Clear(_lengths);
        var all = 0UL;
        foreach (var residual in residuals)
        {
            var size = ResidualModel.Size(residual);
            all |= size;
            _lengths[ResidualModel.Length(size)]++;
        }

        var spare = all == 0 ? 0 : BitOperations.TrailingZeroCount(all);
        var lesson = Lesson * residuals.Length / rows;
        var bits = NLogN[residuals.Length];
        for (var length = 0; length <= ResidualModel.Length(all); length++)
        {
            if (_lengths[length] is var n and > 0)
            {
                bits += (n * (length == 0 ? 0 : length - spare - 0.5)) - NLogN[n] + lesson;
            }
        }

        return bits;
    }

    /// <summary>Estimated size of the classes when those of another column are known.</summary>
    private double Bits(byte[] classes, byte[]? beside)
    {
        Array.Clear(_counts);
        Array.Clear(_lengths);
        var bits = 0.0;
        var kinds = 0;
        for (var i = 0; i < classes.Length; i++)
        {
            var known = beside is null ? 0 : beside[i] & ResidualModel.Other;
            ref var n = ref _counts[(known << 4) + classes[i]];
            kinds += n == 0 ? 1 : 0;
            bits += OneMore[_lengths[known]++] - OneMore[n++];
        }

        return bits + (kinds * Lesson * _rows.Length / rows);
    }

    private double RecentBits(long[] values, long[] steps)
    {
        var recent = new RecentValues();
        Span<int> places = stackalloc int[RecentValues.Most + 1];
        var bits = NLogN[_rows.Length];
        for (var i = 0; i < _rows.Length; i++)
        {
            var value = values[_rows[i]];
            var place = recent.Find(value);
            places[place]++;
            bits += place == RecentValues.Most ? 3 + ResidualModel.Length(ResidualModel.Size(steps[i])) : 0;
            recent.Take(value, place);
        }

        foreach (var n in places)
        {
            bits -= NLogN[n];
        }

        return bits;
    }

    private long[] Steps(long[] values)
    {
        var steps = new long[_rows.Length];
        for (var i = 0; i < steps.Length; i++)
        {
            steps[i] = unchecked(values[_rows[i]] - values[_rows[i] - 1]);
        }

        return steps;
    }

    private static void Subtract(ReadOnlySpan<long> from, ReadOnlySpan<long> steps, int slope, Span<long> into)
    {
        for (var i = 0; i < from.Length; i++)
        {
            into[i] = unchecked(from[i] - (slope * steps[i]));
        }
    }

    /// <summary>Windows over the whole length, because things change in an hour.</summary>
    private static int[] Spread(int rows)
    {
        // A row needs two before it.
        var there = Math.Max(0, rows - 2);
        if (there <= RowsLookedAt)
        {
            return [.. Enumerable.Range(2, there)];
        }

        const int Windows = RowsLookedAt / Window;
        return [.. Enumerable.Range(0, RowsLookedAt).Select(i => 2 + ((there - Window) * (i / Window) / (Windows - 1)) + (i % Window))];
    }

    /// <summary>An earlier column, on the sampled rows.</summary>
    private sealed record Candidate(long[] Steps, byte[] Trace, HashSet<int> Needs);
}
