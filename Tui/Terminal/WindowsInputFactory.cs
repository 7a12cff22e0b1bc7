using System.Collections.Concurrent;
using Terminal.Gui.Drivers;
using ITimeProvider = Terminal.Gui.Time.ITimeProvider;

namespace ClusterMonitor.Tui.Terminal;

/// <summary>
/// The Terminal.Gui Windows component factory, with a correction for the Esc key. Wine reports that key without its character, and
/// Terminal.Gui then ignores it.
/// </summary>
internal sealed class WindowsInputFactory : WindowsComponentFactory
{
    private readonly ConcurrentQueue<WindowsConsole.InputRecord> _corrected = new();
    private ConcurrentQueue<WindowsConsole.InputRecord> _received = new();

    public override IInputProcessor CreateInputProcessor(
        ConcurrentQueue<WindowsConsole.InputRecord> inputBuffer, ITimeProvider? timeProvider = null)
    {
        _received = inputBuffer;
        return base.CreateInputProcessor(_corrected, timeProvider);
    }

    /// <summary>Passes the input that has been read to Terminal.Gui. Must be called in each iteration of the main loop.</summary>
    public void ForwardInput()
    {
        while (_received.TryDequeue(out var input))
        {
            if (input is { EventType: WindowsConsole.EventType.Key, KeyEvent.wVirtualKeyCode: VK.ESCAPE })
            {
                input.KeyEvent.UnicodeChar = '\e';
            }

            _corrected.Enqueue(input);
        }
    }
}
