using System.Runtime.Versioning;
using static ClusterMonitor.Tui.Terminal.Kernel32;

namespace ClusterMonitor.Tui.Terminal;

/// <summary>Enables escape sequences in a Windows console that supports them, and restores the modes on disposal.</summary>
[SupportedOSPlatform("windows")]
internal sealed class ConsoleModes : IDisposable
{
    private const string ProbeSequence = "\e[m";

    private static readonly nint Input = GetStdHandle(StandardInput);
    private static readonly nint Output = GetStdHandle(StandardOutput);

    private readonly uint _inputMode;
    private readonly uint _outputMode;

    public ConsoleModes()
    {
        _ = GetConsoleMode(Input, out _inputMode);
        _ = GetConsoleMode(Output, out _outputMode);
        HasEscapeSequences = SetConsoleMode(Output, _outputMode | EnableProcessedOutput | EnableVirtualTerminalProcessing) && Probe();
        if (!HasEscapeSequences)
        {
            _ = SetConsoleMode(Output, _outputMode & ~EnableVirtualTerminalProcessing);
        }
    }

    public bool HasEscapeSequences { get; }

    /// <summary>Leaves the mouse to the console, which uses it to select text.</summary>
    public static void DisableMouse()
    {
        _ = GetConsoleMode(Input, out var mode);
        _ = SetConsoleMode(Input, (mode & ~EnableMouseInput) | EnableQuickEditMode | EnableExtendedFlags);
    }

    /// <summary>Writes text in a single call. Failures are ignored, because Windows ends the process if its console is closed.</summary>
    public static void Write(string text) => _ = WriteConsole(Output, text, text.Length, out _, reserved: 0);

    public void Dispose()
    {
        if (!HasEscapeSequences)
        {
            // Terminal.Gui closes its screen buffer without activating the previous one.
            _ = SetConsoleActiveScreenBuffer(Output);
        }

        _ = SetConsoleMode(Input, _inputMode);
        _ = SetConsoleMode(Output, _outputMode);
    }

    /// <summary>Wine accepts the mode, but displays escape sequences as text, which moves the cursor.</summary>
    private static bool Probe()
    {
        var position = Console.GetCursorPosition();
        Write(ProbeSequence);
        if (Console.GetCursorPosition() == position)
        {
            return true;
        }

        Console.SetCursorPosition(position.Left, position.Top);
        Write(new string(' ', ProbeSequence.Length));
        Console.SetCursorPosition(position.Left, position.Top);
        return false;
    }
}
