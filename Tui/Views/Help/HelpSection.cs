namespace ClusterMonitor.Tui.Views.Help;

/// <summary>A key, command or symbol and its description.</summary>
/// <param name="Color">The color of the key, or 0 for the accent color.</param>
internal readonly record struct HelpLine(string Key, string Text, uint Color = 0);

/// <param name="Title">The heading, or an empty string for none.</param>
internal sealed record HelpSection(string Title, IReadOnlyList<HelpLine> Lines);
