using System.Numerics;

namespace ClusterMonitor.Messages.Metrics.Dense;

/// <summary>
/// The coding of one column in a dense block, lossless for every value of a <see cref="long"/>:
/// <code>
/// column = 0 | 1 number | 2          every value is zero | is this one | is missing
///        | 3 form, number: first value, count: divisor, count: base, [form &amp; 8: count: companion] [form &amp; 16: count: terms,
/// number: slope * back of each] count: bytes of the symbols, symbols, count: plain bytes, plain bytes
///        | 4 count: rows that have a value, column: 1 for those, 0 for others; column: their values
/// form   = model (0 level, 1 difference, 2 acceleration, 3 recent) + 4 some residuals are negative + 8 has a companion + 16 has terms
/// symbols: per row but the first: [its place, if recent] [its residual / divisor, unless it has a place]
/// </code>
/// Companion and terms are given by their distance to this column. Count and number are variable-length integers as in protobuf
/// (LEB128; number is zigzag coded first). See <see cref="DenseForm"/>, <see cref="ResidualModel"/>, <see cref="RangeCode"/>.
/// </summary>
internal static class DenseColumn
{
    public const int Zeros = 0;
    public const int Constant = 1;
    public const int AllMissing = 2;
    public const int Coded = 3;
    public const int SomeMissing = 4;

    public const int IsSigned = 4;
    public const int HasCompanion = 8;
    public const int HasTerms = 16;

    /// <summary>A size has at most 64 bits.</summary>
    public const int MostBase = 49;
}

/// <summary>Writes the columns of a block.</summary>
internal sealed class DenseColumnWriter
{
    [ThreadStatic]
    private static DenseColumnWriter? _ofThisThread;

    private readonly ResidualModel _model = new();
    private readonly ByteBuffer _symbols = new();
    private readonly BitWriter _plain = new();
    private readonly List<DenseNeighbour?> _earlier = [];
    private DenseSearch _search = new(0, 0);
    private long[] _residuals = [];

    /// <summary>One for each thread: its tables are large, and it starts over with each column.</summary>
    public static DenseColumnWriter OfThisThread => _ofThisThread ??= new DenseColumnWriter();

    /// <summary>Starts a set of columns that may refer to each other.</summary>
    /// <param name="rows">Number of rows of each column.</param>
    /// <param name="neighbours">Number of preceding columns to search.</param>
    public void Begin(int rows, int neighbours)
    {
        _earlier.Clear();
        _search = new DenseSearch(rows, neighbours);
    }

    /// <summary>Ends them: nothing of them is kept.</summary>
    public void End() => Begin(0, 0);

    /// <summary>Writes the next column.</summary>
    public void Write(ByteBuffer to, long[] values)
    {
        var (column, form) = TryWriteSimple(to, values) ? default : WriteCoded(to, values, _search.Choose(values));
        _earlier.Add(column);
        _search.Add(column, form);
    }

    /// <summary>Writes a column that has nothing to do with others.</summary>
    public void WriteAlone(ByteBuffer to, long[] values)
    {
        if (values.Length > 0 && !TryWriteSimple(to, values))
        {
            WriteCoded(to, values, new DenseSearch(values.Length, 0).Choose(values));
        }
    }

    private bool TryWriteSimple(ByteBuffer to, long[] values)
    {
        if (!values.AsSpan().ContainsAnyExcept(values[0]))
        {
            to.Add(
                (byte)(values[0] == 0 ? DenseColumn.Zeros
                    : values[0] == MetricValue.Missing ? DenseColumn.AllMissing
                    : DenseColumn.Constant));
            if (values[0] is not (0 or MetricValue.Missing))
            {
                VarInt.WriteNumber(to, values[0]);
            }

            return true;
        }

        if (!values.Contains(MetricValue.Missing))
        {
            return false;
        }

        long[] there = [.. values.Where(v => v != MetricValue.Missing)];
        to.Add(DenseColumn.SomeMissing);
        VarInt.WriteCount(to, (ulong)there.Length);
        WriteAlone(to, [.. values.Select(v => v == MetricValue.Missing ? 0L : 1)]);
        WriteAlone(to, there);
        return true;
    }

    private (DenseNeighbour Column, DenseForm Form) WriteCoded(ByteBuffer to, long[] values, DenseForm form)
    {
        if (_residuals.Length < values.Length)
        {
            _residuals = new long[values.Length];
        }

        var residuals = _residuals.AsSpan(0, values.Length);
        form.Differentiate(values, [.. form.Terms.Select(t => _earlier[^t.Back]!.Values)], residuals);
        var divisor = Divide(residuals);
        var baseBits = BaseOf(residuals, out var isSigned);
        var trace = new byte[values.Length];
        Encode(values, residuals, form, baseBits, isSigned, trace);

        to.Add(DenseColumn.Coded);
        to.Add(
            (byte)(form.Model + (isSigned ? DenseColumn.IsSigned : 0) + (form.Companion > 0 ? DenseColumn.HasCompanion : 0)
                + (form.Terms.Length > 0 ? DenseColumn.HasTerms : 0)));
        VarInt.WriteNumber(to, values[0]);
        VarInt.WriteCount(to, divisor);
        VarInt.WriteCount(to, (ulong)baseBits);
        if (form.Companion > 0)
        {
            VarInt.WriteCount(to, (ulong)form.Companion);
        }

        if (form.Terms.Length > 0)
        {
            VarInt.WriteCount(to, (ulong)form.Terms.Length);
            Array.ForEach(form.Terms, t => VarInt.WriteNumber(to, t.Slope * t.Back));
        }

        WriteBytes(to, _symbols.Written);
        WriteBytes(to, _plain.WrittenBytes());
        return (new DenseNeighbour(values, trace), form);
    }

    private void Encode(long[] values, ReadOnlySpan<long> residuals, DenseForm form, int baseBits, bool isSigned, byte[] trace)
    {
        _symbols.Clear();
        _plain.Clear();
        _model.Begin(baseBits, isSigned);
        var coder = new RangeEncoder(_symbols, _plain);
        var beside = form.Companion > 0 ? _earlier[^form.Companion]!.Trace : null;
        var recent = form.Model == DenseForm.Recent ? new RecentValues() : null;
        recent?.Take(values[0], RecentValues.Most);
        for (var i = 1; i < values.Length; i++)
        {
            if (recent is not null)
            {
                var place = _model.CodePlace(ref coder, recent.Find(values[i]));
                recent.Take(values[i], place);
                if (place < RecentValues.Most)
                {
                    continue;
                }
            }

            _model.Code(ref coder, residuals[i], beside is null ? -1 : beside[i], out trace[i]);
        }

        coder.End();
    }

    /// <summary>Divides by the greatest common divisor, and returns it.</summary>
    private static ulong Divide(Span<long> residuals)
    {
        var divisor = 0UL;
        foreach (var residual in residuals)
        {
            var rest = ResidualModel.Size(residual);
            while (rest != 0)
            {
                (divisor, rest) = (rest, divisor % rest);
            }

            if (divisor == 1)
            {
                return 1;
            }
        }

        divisor = Math.Max(1, divisor);
        for (var i = 0; i < residuals.Length && divisor > 1; i++)
        {
            var size = (long)(ResidualModel.Size(residuals[i]) / divisor);
            residuals[i] = residuals[i] < 0 ? -size : size;
        }

        return divisor;
    }

    /// <summary>The base with which sizes take the fewest bits.</summary>
    private static int BaseOf(ReadOnlySpan<long> residuals, out bool isSigned)
    {
        Span<int> lengths = stackalloc int[65];
        lengths.Clear();
        isSigned = false;
        var all = 0UL;
        foreach (var residual in residuals)
        {
            var size = ResidualModel.Size(residual);
            lengths[ResidualModel.Length(size)]++;
            isSigned |= residual < 0;
            all |= size;
        }

        // A base over the longest size only makes all of them longer.
        lengths = lengths[..(ResidualModel.Length(all) + 1)];
        var best = 0;
        var least = long.MaxValue;
        for (var baseBits = 0; baseBits <= Math.Min(lengths.Length - 1, DenseColumn.MostBase); baseBits++)
        {
            var bits = 0L;
            for (var length = 1; length < lengths.Length; length++)
            {
                bits += lengths[length]
                    * (length >= baseBits + ResidualModel.Other ? length + 5L
                        : length > baseBits + 1 || baseBits == 0 ? length - 1
                        : baseBits + 1);
            }

            if (bits < least)
            {
                best = baseBits;
                least = bits;
            }
        }

        return best;
    }

    private static void WriteBytes(ByteBuffer to, ReadOnlySpan<byte> bytes)
    {
        VarInt.WriteCount(to, (ulong)bytes.Length);
        to.Add(bytes);
    }
}
