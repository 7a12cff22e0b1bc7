namespace ClusterMonitor.Messages.Metrics.Dense;

/// <summary>A reference to another column whose deltas predict the deltas of this column.</summary>
/// <param name="Distance">The distance to the preceding column.</param>
/// <param name="Slope">1 if the columns are positively correlated, or -1 if they are negatively correlated.</param>
internal readonly record struct DenseTerm(int Distance, int Slope);

/// <summary>
/// Describes how the values of a column are converted to residuals. All arithmetic wraps on overflow, so the conversion is lossless for any
/// <see cref="long"/>.
/// </summary>
/// <param name="Model">The prediction model, which is one of the constants of this type.</param>
/// <param name="CompanionDistance">
/// The distance to the preceding column whose residuals provide coding context, or 0 if there is none.
/// </param>
/// <param name="Terms">Additional predictors, used only with <see cref="Delta"/>.</param>
internal sealed record DenseEncoding(int Model, int CompanionDistance, DenseTerm[] Terms)
{
    /// <summary>The residual is the value minus the first value.</summary>
    public const int Level = 0;

    /// <summary>The residual is the value minus the previous value and the deltas of the terms.</summary>
    public const int Delta = 1;

    /// <summary>The residual is the delta minus the previous delta, which is initially 0.</summary>
    public const int DeltaOfDelta = 2;

    /// <summary>A recently seen value is encoded by its index. Otherwise, the residual is the value minus the previous value.</summary>
    public const int Recent = 3;

    public const int MaxTerms = 3;

    /// <summary>Converts values to residuals. The residual of the first row is always 0.</summary>
    /// <param name="values">One value per row.</param>
    /// <param name="terms">The values of the columns referenced by <see cref="Terms"/>.</param>
    /// <param name="residuals">The buffer that receives one residual per row.</param>
    public void Differentiate(ReadOnlySpan<long> values, long[][] terms, Span<long> residuals)
    {
        residuals[0] = 0;
        unchecked
        {
            for (var i = 1; i < values.Length; i++)
            {
                residuals[i] = values[i] - values[Model == Level ? 0 : i - 1];
            }

            if (Model == DeltaOfDelta)
            {
                for (var i = values.Length - 1; i > 1; i--)
                {
                    residuals[i] -= residuals[i - 1];
                }
            }
        }

        AddTermDeltas(terms, residuals, -1);
    }

    /// <summary>Converts residuals to values in place.</summary>
    public void Integrate(long first, long[][] terms, Span<long> values)
    {
        AddTermDeltas(terms, values, 1);
        values[0] = first;
        unchecked
        {
            var (model, delta, baseline) = (Model, 0L, first);
            foreach (ref var value in values[1..])
            {
                delta = model == DeltaOfDelta ? delta + value : value;
                value = baseline + delta;
                if (model != Level)
                {
                    baseline = value;
                }
            }
        }
    }

    private void AddTermDeltas(long[][] terms, Span<long> destination, int sign)
    {
        for (var t = 0; t < terms.Length; t++)
        {
            var termValues = terms[t];
            var slope = sign * Terms[t].Slope;
            for (var i = 1; i < destination.Length; i++)
            {
                destination[i] = unchecked(destination[i] + (slope * (termValues[i] - termValues[i - 1])));
            }
        }
    }
}

/// <summary>A column that later columns can reference.</summary>
/// <param name="Values">One value per row.</param>
/// <param name="Trace">
/// The class and sign of each row's residual (see <see cref="ResidualModel"/>). The entry is 0 for the first row and for repeated recent
/// values.
/// </param>
internal sealed record DenseReferenceColumn(long[] Values, byte[] Trace);

/// <summary>A move-to-front list of the most recent distinct values in a column.</summary>
internal sealed class RecentValues
{
    /// <summary>The maximum number of values in the list. This is also the index that encodes a miss.</summary>
    public const int Capacity = 15;

    private readonly long[] _values = new long[Capacity];
    private int _count;

    /// <summary>Returns the index of the value, or <see cref="Capacity"/> if it is not found.</summary>
    public int IndexOf(long value)
    {
        var index = _values.AsSpan(0, _count).IndexOf(value);
        return index < 0 ? Capacity : index;
    }

    /// <summary>Returns the value at the specified index.</summary>
    /// <exception cref="InvalidDataException">The index is out of range.</exception>
    public long GetValue(int index) =>
        index < _count ? _values[index] : throw new InvalidDataException("dense block column has an invalid recent-value index");

    /// <summary>Moves a value to the front of the list. An index of <see cref="Capacity"/> inserts a new value.</summary>
    public void MoveToFront(long value, int index)
    {
        if (index == Capacity)
        {
            _count = Math.Min(_count + 1, Capacity);
            index = _count - 1;
        }

        _values.AsSpan(0, index).CopyTo(_values.AsSpan(1));
        _values[0] = value;
    }
}
