using ClusterMonitor.NodeAgent.Collectors.Programs;

namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>Selects the programs that are recorded in a sample.</summary>
internal static class ProgramRanking
{
    public const int MaxCount = IProcessSource.TopByCpu + IProcessSource.TopByMemory;

    /// <summary>Selects the largest programs and the busiest of the others, ordered by CPU usage and then by memory.</summary>
    /// <param name="indexes">Receives up to <see cref="MaxCount"/> indexes.</param>
    /// <returns>The number of indexes written.</returns>
    public static int SelectTop(ReadOnlySpan<ProgramReading> programs, Span<int> indexes)
    {
        Span<int> largest = stackalloc int[IProcessSource.TopByMemory];
        var count = 0;
        var largestCount = 0;
        for (var i = 0; i < programs.Length; i++)
        {
            Insert(programs, i, largest, ref largestCount, byCpu: false);
        }

        for (var i = 0; i < programs.Length; i++)
        {
            if (!largest[..largestCount].Contains(i))
            {
                Insert(programs, i, indexes[..IProcessSource.TopByCpu], ref count, byCpu: true);
            }
        }

        foreach (var i in largest[..largestCount])
        {
            Insert(programs, i, indexes, ref count, byCpu: true);
        }

        return count;
    }

    private static void Insert(ReadOnlySpan<ProgramReading> programs, int index, Span<int> ranking, ref int count, bool byCpu)
    {
        var hasExited = programs[index].MemoryBytes is null;
        if (hasExited || (count == ranking.Length && !HasHigherUsage(programs[index], programs[ranking[^1]], byCpu)))
        {
            return;
        }

        var position = count < ranking.Length ? count++ : count - 1;
        for (; position > 0 && HasHigherUsage(programs[index], programs[ranking[position - 1]], byCpu); position--)
        {
            ranking[position] = ranking[position - 1];
        }

        ranking[position] = index;
    }

    private static bool HasHigherUsage(in ProgramReading a, in ProgramReading b, bool byCpu) =>
        byCpu && a.Cores != b.Cores ? a.Cores > b.Cores : a.MemoryBytes > b.MemoryBytes;
}
