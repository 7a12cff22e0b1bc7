using System.Collections.Concurrent;
using ClusterMonitor.Tui.Terminal;
using Terminal.Gui.Drivers;
using static Terminal.Gui.Drivers.WindowsConsole;

namespace ClusterMonitor.Tui.Tests.Terminal;

public sealed class WindowsInputFactoryTests
{
    [Fact]
    public void AltGr_with_a_letter_types_only_its_character()
    {
        const ControlKeyState AltGr = ControlKeyState.LeftControlPressed | ControlKeyState.RightAltPressed;
        ConcurrentQueue<InputRecord> received = new(
        [
            Press(VK.CONTROL, '\0', ControlKeyState.LeftControlPressed),
            Press(VK.MENU, '\0', AltGr),
            Press((VK)'Q', '@', AltGr),
            Press((VK)'L', 'ł', AltGr),
        ]);
        var factory = new WindowsInputFactory();
        var processor = factory.CreateInputProcessor(received);
        var typed = new List<string>();
        processor.KeyDown += (_, key) => typed.Add(key.AsRune.ToString());
        factory.ForwardInput();
        processor.ProcessQueue();
        Assert.Equal(["@", "ł"], typed);
    }

    private static InputRecord Press(VK key, char character, ControlKeyState modifiers) => new()
    {
        EventType = EventType.Key,
        KeyEvent = new KeyEventRecord
        {
            bKeyDown = true,
            wRepeatCount = 1,
            wVirtualKeyCode = key,
            UnicodeChar = character,
            dwControlKeyState = modifiers,
        },
    };
}
