using System.Text.RegularExpressions;

namespace ClusterMonitor.Fuzz.Tests;

/// <summary>
/// Fuzzes a single target. An input that produces a new outcome is added to the corpus, so coverage grows without instrumentation. Runs are
/// deterministic for a given random seed.
/// </summary>
internal sealed partial class Fuzzer(IFuzzTarget target, int seed)
{
    private const int MaxCorpusSize = 1_000;
    private readonly Random _random = new(seed);
    private readonly Dictionary<string, byte[]> _outcomes = [];
    private readonly List<byte[]> _corpus = [];

    /// <summary>Maps each distinct outcome to the first input that produced it.</summary>
    public IReadOnlyDictionary<string, byte[]> Outcomes => _outcomes;

    public long ExecutionCount { get; private set; }

    /// <summary>Runs the target's valid inputs and the saved inputs, followed by <paramref name="count"/> mutated inputs.</summary>
    /// <exception cref="FuzzFailureException">An input caused an unexpected exception or exceeded the allocation limit.</exception>
    public void Run(IEnumerable<byte[]> savedInputs, long count)
    {
        foreach (var bytes in target.GetValidInputs().Concat(savedInputs))
        {
            _corpus.Add(bytes);
            Execute(bytes);
        }

        var mutator = new Mutator(_random);
        for (var i = 0L; i < count; i++)
        {
            Execute(target.FixUp(mutator.Mutate(_corpus[_random.Next(_corpus.Count)], _corpus[_random.Next(_corpus.Count)])));
        }
    }

    private void Execute(byte[] bytes)
    {
        ExecutionCount++;
        var before = GC.GetAllocatedBytesForCurrentThread();
        var outcome = GetOutcome(bytes);
        var allocatedBytes = GC.GetAllocatedBytesForCurrentThread() - before;
        if (allocatedBytes > target.GetMaxAllocatedBytes(bytes.Length))
        {
            throw new FuzzFailureException(
                target, bytes, $"allocated {allocatedBytes} bytes of memory for a {bytes.Length}-byte input", null);
        }

        if (_outcomes.Count < MaxCorpusSize && _outcomes.TryAdd(outcome, bytes))
        {
            _corpus.Add(bytes);
        }
    }

    private string GetOutcome(byte[] bytes)
    {
        try
        {
            target.Read(bytes);
            return "read";
        }
        catch (Exception e) when (target.IsExpectedException(e))
        {
            return VariablePartsRegex().Replace(e.Message, "#");
        }
        catch (Exception e)
        {
            throw new FuzzFailureException(target, bytes, $"{e.GetType().Name}: {e.Message}", e);
        }
    }

    /// <summary>Matches numbers and quoted values, which are ignored when error messages are compared.</summary>
    [GeneratedRegex("""[0-9]+|'[^']*'|"[^"]*"|\b[0-9a-f]{6,}\b""", RegexOptions.CultureInvariant)]
    private static partial Regex VariablePartsRegex();
}

/// <summary>
/// Thrown when an input causes an unexpected exception or excessive allocation. The message includes the input in hexadecimal.
/// </summary>
internal sealed class FuzzFailureException(IFuzzTarget target, byte[] input, string failure, Exception? innerException)
    : Exception($"{target.Name}: {failure}\ninput: {Convert.ToHexString(input)}\n{innerException}", innerException)
{
    public byte[] Input => input;
}
