using Terminal.Gui.Drivers;
using Terminal.Gui.Input;

namespace ClusterMonitor.Tui.Widgets;

internal static class InputEventExtensions
{
    private const int RowsPerWheelNotch = 3;

    extension(Key key)
    {
        /// <summary>The typed character, or null for non-printable keys and for letters combined with Ctrl or Alt.</summary>
        public Rune? TypedRune => key.TryGetPrintableRune(out var rune) ? rune : null;

        /// <summary>The key with the Shift, Ctrl and Alt modifiers removed.</summary>
        public Key WithoutModifiers => key.NoShift.NoCtrl.NoAlt;

        public static Key FromRune(Rune rune) => rune.IsBmp ? new Key((char)rune.Value) : new Key((KeyCode)rune.Value);
    }

    extension(Mouse mouse)
    {
        public bool IsLeftPress => mouse.Action == MouseFlags.LeftButtonPressed;

        /// <summary>The number of rows to scroll. Positive values scroll down and negative values scroll up.</summary>
        public int WheelDelta =>
            mouse.Action switch { MouseFlags.WheeledDown => RowsPerWheelNotch, MouseFlags.WheeledUp => -RowsPerWheelNotch, _ => 0 };

        private MouseFlags Action => mouse.Flags & ~(MouseFlags.Shift | MouseFlags.Alt | MouseFlags.Ctrl);
    }
}
