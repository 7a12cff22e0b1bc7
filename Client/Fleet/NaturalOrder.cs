namespace ClusterMonitor.Client.Fleet;

/// <summary>Compares strings in natural order: digit sequences are compared numerically, so node-9 sorts before node-10.</summary>
internal static class NaturalOrder
{
    public static readonly IComparer<string> Comparer = Comparer<string>.Create(static (a, b) => Compare(a, b));

    public static int Compare(ReadOnlySpan<char> a, ReadOnlySpan<char> b)
    {
        int i = 0, j = 0;
        while (i < a.Length && j < b.Length)
        {
            if (char.IsAsciiDigit(a[i]) && char.IsAsciiDigit(b[j]))
            {
                var x = ReadDigits(a, ref i);
                var y = ReadDigits(b, ref j);
                var lengthComparison = x.Length.CompareTo(y.Length);
                var valueComparison = lengthComparison != 0 ? lengthComparison : x.SequenceCompareTo(y);
                if (valueComparison != 0)
                {
                    return valueComparison;
                }

                continue;
            }

            var order = char.ToLowerInvariant(a[i]).CompareTo(char.ToLowerInvariant(b[j]));
            if (order != 0)
            {
                return order;
            }

            i++;
            j++;
        }

        var remainderComparison = (a.Length - i).CompareTo(b.Length - j);
        return remainderComparison != 0 ? remainderComparison : a.SequenceCompareTo(b);
    }

    /// <summary>Reads the digit sequence at the given index, skipping leading zeros.</summary>
    private static ReadOnlySpan<char> ReadDigits(ReadOnlySpan<char> text, ref int i)
    {
        while (i < text.Length - 1 && text[i] == '0' && char.IsAsciiDigit(text[i + 1]))
        {
            i++;
        }

        var start = i;
        while (i < text.Length && char.IsAsciiDigit(text[i]))
        {
            i++;
        }

        return text[start..i];
    }
}
