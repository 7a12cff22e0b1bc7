namespace ClusterMonitor.Messages.Metrics.Dense;

/// <summary>Another column's steps that are expected in a column too.</summary>
/// <param name="Back">So many columns before it.</param>
/// <param name="Slope">1, or -1 if it goes down when the other goes up.</param>
internal readonly record struct DenseTerm(int Back, int Slope);

/// <summary>
/// How a column's values become residuals. All arithmetic wraps, so that nothing is lost at the ends of a <see cref="long"/>.
/// </summary>
/// <param name="Model">The expected value: one of the constants below.</param>
/// <param name="Companion">Distance to the preceding column whose residuals help to code this one's; 0 = none.</param>
/// <param name="Terms">With <see cref="Difference"/>: further parts of the expected value.</param>
internal sealed record DenseForm(int Model, int Companion, DenseTerm[] Terms)
{
    /// <summary>residual = value - first.</summary>
    public const int Level = 0;

    /// <summary>residual = value - the one before - the steps of the terms.</summary>
    public const int Difference = 1;

    /// <summary>residual = step - the step before; the first is compared with 0.</summary>
    public const int Acceleration = 2;

    /// <summary>One of the last values comes again, or else residual = value - the one before.</summary>
    public const int Recent = 3;

    public const int MostTerms = 3;

    /// <summary>Makes residuals of values; the first row has 0.</summary>
    /// <param name="values">The values, one for each row.</param>
    /// <param name="terms">The values of the columns that <see cref="Terms"/> name.</param>
    /// <param name="into">Gets the residuals, one for each row.</param>
    public void Differentiate(ReadOnlySpan<long> values, long[][] terms, Span<long> into)
    {
        into[0] = 0;
        unchecked
        {
            for (var i = 1; i < values.Length; i++)
            {
                into[i] = values[i] - values[Model == Level ? 0 : i - 1];
            }

            if (Model == Acceleration)
            {
                for (var i = values.Length - 1; i > 1; i--)
                {
                    into[i] -= into[i - 1];
                }
            }
        }

        AddSteps(terms, into, -1);
    }

    /// <summary>Makes values of residuals in their place.</summary>
    public void Integrate(long first, long[][] terms, Span<long> values)
    {
        AddSteps(terms, values, 1);
        values[0] = first;
        unchecked
        {
            var step = 0L;
            for (var i = 1; i < values.Length; i++)
            {
                step = Model == Acceleration ? step + values[i] : values[i];
                values[i] = step + values[Model == Level ? 0 : i - 1];
            }
        }
    }

    private void AddSteps(long[][] terms, Span<long> to, int sign)
    {
        for (var t = 0; t < terms.Length; t++)
        {
            var other = terms[t];
            var slope = sign * Terms[t].Slope;
            for (var i = 1; i < to.Length; i++)
            {
                to[i] = unchecked(to[i] + (slope * (other[i] - other[i - 1])));
            }
        }
    }
}

/// <summary>A column that later ones may lean on.</summary>
/// <param name="Values">One for each row.</param>
/// <param name="Trace">Per row: class and sign of its residual, see <see cref="ResidualModel"/>; 0 in the first row and where a recent
/// value came again.</param>
internal sealed record DenseNeighbour(long[] Values, byte[] Trace);

/// <summary>The last different values of a column, the newest first.</summary>
internal sealed class RecentValues
{
    /// <summary>Number of places; also the code for a value that is in none of them.</summary>
    public const int Most = 15;

    private readonly long[] _values = new long[Most];
    private int _count;

    /// <summary>The place of a value, or <see cref="Most"/>.</summary>
    public int Find(long value)
    {
        var found = _values.AsSpan(0, _count).IndexOf(value);
        return found < 0 ? Most : found;
    }

    /// <summary>The value at a place.</summary>
    /// <exception cref="InvalidDataException">There is none.</exception>
    public long At(int place) =>
        place < _count ? _values[place] : throw new InvalidDataException("a column of a dense block repeats a value that was not there");

    /// <summary>A value came from a place; from <see cref="Most"/> if it is new.</summary>
    public void Take(long value, int place)
    {
        if (place == Most)
        {
            _count = Math.Min(_count + 1, Most);
            place = _count - 1;
        }

        _values.AsSpan(0, place).CopyTo(_values.AsSpan(1));
        _values[0] = value;
    }
}
