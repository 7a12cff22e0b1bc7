using System.Collections.Concurrent;
using Terminal.Gui.Drivers;
using ITimeProvider = Terminal.Gui.Time.ITimeProvider;

namespace ClusterMonitor.Tui.Terminal;

/// <summary>The Terminal.Gui Windows component factory, with corrections for keys that it would lose or misreport.</summary>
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
            if (input.EventType == WindowsConsole.EventType.Key)
            {
                // A modifier on its own would dismiss a notice like any other key.
                if (input.KeyEvent.wVirtualKeyCode is VK.SHIFT or VK.CONTROL or VK.MENU or VK.CAPITAL or VK.LWIN or VK.RWIN)
                {
                    continue;
                }

                Correct(ref input.KeyEvent);
            }

            _corrected.Enqueue(input);
        }
    }

    private static void Correct(ref WindowsConsole.KeyEventRecord key)
    {
        const WindowsConsole.ControlKeyState AltGr =
            WindowsConsole.ControlKeyState.LeftControlPressed | WindowsConsole.ControlKeyState.RightAltPressed;
        if (key.wVirtualKeyCode == VK.ESCAPE)
        {
            // Wine reports this key without its character.
            key.UnicodeChar = '\e';
        }
        else if (key.dwControlKeyState.HasFlag(AltGr) && key.UnicodeChar >= ' ')
        {
            // Terminal.Gui would report a German @ as Ctrl+Alt+Q. A packet is a character without a key.
            key.dwControlKeyState = WindowsConsole.ControlKeyState.NoControlKeyPressed;
            key.wVirtualKeyCode = VK.PACKET;
        }
    }
}
