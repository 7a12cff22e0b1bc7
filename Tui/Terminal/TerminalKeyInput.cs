using System.Collections.Concurrent;
using Terminal.Gui.Drivers;

namespace ClusterMonitor.Tui.Terminal;

/// <summary>
/// Supplies keyboard input to Terminal.Gui from the UI thread, which blocks until input is available. This replaces the default input
/// thread, which polls the terminal 50 times per second.
/// </summary>
/// <remarks>The base class enables raw mode and restores the previous mode.</remarks>
internal sealed class TerminalKeyInput : AnsiInput, IInput<char>
{
    private ConcurrentQueue<char> _queue = new();

    public void Enqueue(string text)
    {
        foreach (var character in text)
        {
            _queue.Enqueue(character);
        }
    }

    void IInput<char>.Initialize(ConcurrentQueue<char> inputQueue) => _queue = inputQueue;

    /// <summary>Terminal.Gui calls this method on a thread pool thread and disposes the input when the method returns.</summary>
    void IInput<char>.Run(CancellationToken runCancellationToken)
    {
        var canceled = new TaskCompletionSource();
        using (runCancellationToken.Register(canceled.SetResult))
        {
            // Block on a task so that the thread pool detects the blocked thread and starts an additional worker.
            canceled.Task.Wait(CancellationToken.None);
        }
    }
}

/// <summary>The Terminal.Gui ANSI component factory with a custom input source.</summary>
internal sealed class TerminalKeyInputFactory(TerminalKeyInput input) : AnsiComponentFactory
{
    public override IInput<char> CreateInput() => input;
}
