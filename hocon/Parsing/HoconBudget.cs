namespace Hocon.Parsing;

/// <summary>Limits the memory that one document, including its includes and substitutions, takes to a fraction of the heap.</summary>
/// <param name="heapBytes">The size to which the managed heap can grow.</param>
internal sealed class HoconBudget(long heapBytes)
{
    /// <summary>
    /// A value takes up to 500 bytes while it is parsed. A seed also holds several versions of a file, and the state of each entry.
    /// </summary>
    private const int HeapBytesPerValue = 6 << 10;

    /// <summary>Applies to programs with a very small heap.</summary>
    private const int MinValueLimit = 20_000;

    /// <summary>An object has two dictionaries, so it counts as several values.</summary>
    private const int ValuesPerObject = 3;

    private long _valueCount;
    private long _includedLength;

    /// <summary>Gets the number of nodes visited and values copied so far.</summary>
    public long StepCount { get; private set; }

    /// <summary>Gets the limit for the values plus characters in a result, and for the total length of included sources.</summary>
    public long MaxSize => Math.Min(HoconLimits.MaxResultSize, MaxValues * 64);

    private long MaxValues { get; } = Math.Max(MinValueLimit, heapBytes / HeapBytesPerValue);

    /// <summary>Gets the limit that bounds the run time and the memory of substitutions that expand exponentially.</summary>
    private long MaxSteps => Math.Min(8 << 20, MaxValues * 8);

    public static HoconBudget ForCurrentHeap() => new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    public void AddObject(HoconOrigin origin) => AddValues(ValuesPerObject, origin);

    public void AddValues(int count, HoconOrigin origin)
    {
        _valueCount += count;
        if (_valueCount > MaxValues)
        {
            throw CreateTooManyValuesError(origin);
        }
    }

    public void AddInclude(HoconSource source, HoconOrigin origin)
    {
        _includedLength += source.Text.Length;
        if (_includedLength > MaxSize)
        {
            throw new HoconException(
                origin,
                $"included files exceed the total limit of {MaxSize} characters, "
                    + "counting repeated includes each time; reduce their number or size");
        }
    }

    public void AddSteps(long steps, HoconOrigin origin)
    {
        StepCount += steps;
        if (StepCount > MaxSteps)
        {
            throw new HoconException(origin, "substitutions exceed the expansion limit; simplify the configuration");
        }
    }

    /// <summary>Checks the expanded size. Substitutions share their values, but a consumer processes each occurrence.</summary>
    public void ValidateResult(HoconObject result)
    {
        if (result.ValueCount > MaxValues)
        {
            throw CreateTooManyValuesError(result.Origin);
        }

        if (result.Size > MaxSize)
        {
            throw new HoconException(
                result.Origin,
                $"configuration exceeds the limit of {MaxSize} characters for the available memory; make it smaller, or add memory");
        }
    }

    private HoconException CreateTooManyValuesError(HoconOrigin origin) => new(
        origin, $"configuration exceeds the limit of {MaxValues} values for the available memory; make it smaller, or add memory");
}
