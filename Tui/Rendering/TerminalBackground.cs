namespace ClusterMonitor.Tui.Rendering;

/// <summary>The brightness of the terminal's default background.</summary>
internal enum TerminalBackground
{
    /// <summary>The terminal has not reported its background color.</summary>
    Unknown,
    Dark,
    Light,
}
