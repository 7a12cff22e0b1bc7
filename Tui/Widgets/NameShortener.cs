namespace ClusterMonitor.Tui.Widgets;

/// <summary>Shortens names so that they can still be told apart. Those of a fleet usually differ at the end of their first part.</summary>
internal static class NameShortener
{
    /// <summary>
    /// Removes the middle of the part before the first dot if even that part is too wide. Otherwise, returns the name unchanged, to be cut
    /// at its end when it is drawn.
    /// </summary>
    public static string Shorten(string name, int width, Theme theme)
    {
        if (name.Length <= width || !Ascii.IsValid(name))
        {
            return name;
        }

        var dot = name.IndexOf('.', StringComparison.Ordinal);
        var first = dot < 0 ? name : name[..dot];
        if (first.Length < width || width < 5)
        {
            return name;
        }

        var prefixLength = (width - 1) / 3;
        return $"{first[..prefixLength]}{theme.Ellipsis}{first[^(width - 1 - prefixLength)..]}";
    }
}
