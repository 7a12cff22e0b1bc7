namespace ClusterMonitor.Hosting;

/// <summary>Free text that is stored with an operator's command, such as the reason for a silence.</summary>
public static class OperatorText
{
    /// <summary>In UTF-16 code units. A thousand audit entries of this length fit into one message.</summary>
    public const int MaxLength = 500;

    /// <summary>Shortens a text to <see cref="MaxLength"/> and marks the cut with an ellipsis.</summary>
    public static string Truncate(string text) => text.Length <= MaxLength
        ? text
        : text[..(char.IsHighSurrogate(text[MaxLength - 2]) ? MaxLength - 2 : MaxLength - 1)] + "…";
}
