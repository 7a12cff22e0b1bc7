namespace Hocon.Parsing;

/// <summary>Concatenates adjacent values. Lists are appended, objects are merged, and scalars are joined into a string.</summary>
internal static class HoconConcatenation
{
    // This many characters take about as much memory as one copied field.
    private const int CharactersPerStep = 16;

    /// <summary>Concatenates the parts. A part without a value is whitespace or an undefined optional substitution.</summary>
    /// <param name="parts">The parts in source order, including the whitespace between them.</param>
    /// <param name="chargeWork">Called with the number of copied values. Throws if the work limit is exceeded.</param>
    /// <returns>The concatenated value, or null if no part has a value.</returns>
    public static HoconValue? Join(IReadOnlyList<(HoconNode Part, HoconValue? Value)> parts, HoconOrigin origin, Action<long> chargeWork)
    {
        var values = parts.Select(p => p.Value).OfType<HoconValue>().ToList();
        var first = values.FirstOrDefault();
        foreach (var other in values.Where(v => v.GetType() != first!.GetType()))
        {
            throw new HoconException(
                origin, $"cannot concatenate {first!.Kind} and {other.Kind}; separate them with a comma or a newline");
        }

        return first switch
        {
            null => null,
            HoconObject => HoconObject.Merge([.. values.Cast<HoconObject>()], chargeWork),
            HoconArray => JoinLists([.. values.Cast<HoconArray>()], origin, chargeWork),
            _ => JoinText(parts, origin, chargeWork),
        };
    }

    private static HoconArray JoinLists(IReadOnlyList<HoconArray> lists, HoconOrigin origin, Action<long> chargeWork)
    {
        chargeWork(lists.Sum(l => (long)l.Items.Count));
        return HoconObject.EnsureWithinLimits(new HoconArray([.. lists.SelectMany(l => l.Items)], origin));
    }

    private static HoconScalar JoinText(
        IReadOnlyList<(HoconNode Part, HoconValue? Value)> parts, HoconOrigin origin, Action<long> chargeWork)
    {
        var texts = parts.Select(p => GetText(p.Part, p.Value)).ToList();
        var length = texts.Sum(text => (long)text.Length);
        if (length > HoconLimits.MaxResultSize)
        {
            throw new HoconException(origin, "concatenated string is too long; check for substitutions that expand exponentially");
        }

        chargeWork(length / CharactersPerStep);
        return HoconObject.EnsureWithinLimits(new HoconScalar(string.Concat(texts), quoted: true, origin));
    }

    /// <summary>A substituted null becomes an empty string, whereas a literal null becomes the text "null".</summary>
    private static string GetText(HoconNode part, HoconValue? value) => (part, value) switch
    {
        (WhitespaceNode whitespace, _) => whitespace.Text,
        (SubstitutionNode, HoconScalar { IsNull: true }) => "",
        (_, HoconScalar scalar) => scalar.Text,
        _ => "",
    };
}
