namespace ClusterMonitor.Seed.Alerts.Rules;

/// <summary>
/// A rule's own words with values in braces: <c>{node}</c>, <c>{value}</c>, <c>{limit}</c>, <c>{trend}</c>, <c>{state}</c>,
/// <c>{reason}</c>,
/// <c>{rule}</c>, <c>{severity}</c>, and the name of any attribute or label; what is not there becomes <c>?</c>. <c>{{</c> is a brace.
/// </summary>
internal sealed class TextTemplate
{
    public const int Longest = 500;

    private readonly ImmutableArray<(string Text, bool IsName)> _parts;

    private TextTemplate(ImmutableArray<(string, bool)> parts) => _parts = parts;

    public static TextTemplate Empty { get; } = new([]);

    public bool WantsTrend => _parts.Any(p => p is { IsName: true, Text: "trend" });

    public static TextTemplate Parse(string text, out string? problem)
    {
        var parts = ImmutableArray.CreateBuilder<(string, bool)>();
        var plain = new StringBuilder();
        problem = null;
        for (var i = 0; i < text.Length; i++)
        {
            if (text[i] is '{' or '}' && i + 1 < text.Length && text[i + 1] == text[i])
            {
                plain.Append(text[i++]);
            }
            else if (text[i] == '{')
            {
                var end = text.IndexOf('}', i);
                if (end <= i + 1)
                {
                    problem = "has a { without its name and }; write {{ for a brace";
                    return Empty;
                }

                Flush();
                parts.Add((text[(i + 1)..end].Trim(), true));
                i = end;
            }
            else
            {
                plain.Append(text[i]);
            }
        }

        Flush();
        return new TextTemplate(parts.ToImmutable());

        void Flush()
        {
            if (plain.Length > 0)
            {
                parts.Add((plain.ToString(), false));
                plain.Clear();
            }
        }
    }

    public string Fill(Func<string, string?> valueOf)
    {
        var text = new StringBuilder();
        var followsEmptyValue = false;
        foreach (var (part, isName) in _parts)
        {
            var value = isName ? valueOf(part) ?? "?" : part;
            var doublesSpace = followsEmptyValue && value.StartsWith(' ') && (text.Length == 0 || text[^1] == ' ');
            text.Append(value.AsSpan(doublesSpace ? 1 : 0));
            followsEmptyValue = value.Length == 0;
        }

        // Names and labels come from outside; a line is a line.
        for (var i = 0; i < text.Length; i++)
        {
            if (char.IsControl(text[i]))
            {
                text[i] = ' ';
            }
        }

        return text.Length <= Longest ? text.ToString() : text.ToString(0, Longest - 1) + "…";
    }
}
