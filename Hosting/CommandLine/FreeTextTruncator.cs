namespace ClusterMonitor.Hosting.CommandLine;

/// <summary>Free text that is stored with an operator's command, such as the reason for a mute.</summary>
public static class FreeTextTruncator
{
    /// <summary>The maximum length in UTF-16 code units, chosen so that 1,000 audit entries fit in one message.</summary>
    public const int MaxLength = 500;

    /// <summary>Truncates text to <see cref="MaxLength"/>, ending it with an ellipsis if it was shortened.</summary>
    public static string Truncate(string text) => text.Length <= MaxLength
        ? text
        : text[..(char.IsHighSurrogate(text[MaxLength - 2]) ? MaxLength - 2 : MaxLength - 1)] + "…";
}
