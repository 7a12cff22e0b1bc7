namespace ClusterMonitor.Tui.Terminal;

/// <summary>The terminal of this process. Except for <see cref="Run"/>, the methods can be called from any thread.</summary>
internal interface IDashboardTerminal : IDisposable
{
    /// <summary>Runs the window until <see cref="RequestExit"/> is called, and then restores the terminal.</summary>
    ExitReason Run(DashboardWindow window);

    void RequestExit(ExitReason reason);

    void RequestRedraw();

    void RequestSuspend();

    /// <summary>Makes the main loop process the window's pending updates.</summary>
    void Wake();

    void CopyToClipboard(string text);
}
