using Terminal.Gui.Drivers;

namespace ClusterMonitor.Tui.Terminal;

/// <summary>
/// Sends screen changes in a single write, no faster than the terminal can display them. This replaces the Terminal.Gui output, which sends
/// every drawn cell with one write per run and queues frames on a slow connection.
/// </summary>
/// <param name="write">Writes bytes to the terminal. Returns false if the terminal is disconnected.</param>
internal sealed class FrameSender(IOutputBuffer buffer, AnsiWriter writer, FrameSender.WriteCallback write, TimeProvider time)
{
    private bool _isFramePending;

    public delegate bool WriteCallback(ReadOnlySpan<byte> bytes);

    public TerminalFlowController FlowControl { get; } = new();

    /// <summary>
    /// The maximum time that the pending frame waits for the previous frame to be acknowledged, or null if no frame is pending.
    /// </summary>
    public TimeSpan? TimeUntilNextFrame => _isFramePending ? FlowControl.GetRemainingTime(time.GetUtcNow()) : null;

    /// <summary>Forces a full redraw because the terminal contents no longer match the last frame sent.</summary>
    public void Invalidate() => writer.Invalidate();

    /// <summary>
    /// Marks a frame as pending and clears the dirty lines. Must be called after drawing, before Terminal.Gui writes its own output.
    /// </summary>
    public void OnDrawComplete()
    {
        Array.Clear(buffer.DirtyLines);
        _isFramePending = true;
    }

    /// <summary>Sends the pending frame if flow control allows it.</summary>
    /// <returns>
    /// True if the frame was sent or contained no changes; false if no frame is pending, the frame must wait, or the write failed.
    /// </returns>
    public bool TrySend()
    {
        if (!_isFramePending || !FlowControl.CanDraw(time.GetUtcNow()))
        {
            return false;
        }

        _isFramePending = false;
        writer.Reset();
        if (!writer.WriteFrame(new Screen(buffer)))
        {
            return true;
        }

        if (FlowControl.IsEnabled)
        {
            writer.WriteRaw(TerminalFlowController.StatusRequest);
            FlowControl.OnRequestSent(time.GetUtcNow());
        }

        return write(writer.Bytes);
    }
}
