using System.IO.Pipes;
using System.Threading.Channels;
using ClusterMonitor.Tui;

namespace ClusterMonitor.Seed;

/// <summary>Draws for the seed that started this process: the other side of <see cref="DashboardProcess"/>.</summary>
internal sealed class SeedsDashboard : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private readonly AnonymousPipeClientStream _answers;
    private readonly StreamWriter _questions;
    private readonly Channel<string> _lines = Channel.CreateUnbounded<string>();
    private readonly CancellationTokenSource _seedGone = new();

    private SeedsDashboard(string[] pipes)
    {
        _answers = new AnonymousPipeClientStream(PipeDirection.In, pipes[0]);
        _questions = new StreamWriter(new AnonymousPipeClientStream(PipeDirection.Out, pipes[1])) { AutoFlush = true };
    }

    public static bool IsWanted(ProgramContext context) => context.Environment.ContainsKey(DashboardProcess.Variable);

    public static Task<int> WatchAsync(ProgramRun run, HostPort running) => DashboardCommand.RunAsync(run, running);

    /// <summary>Draws until the person quits, the terminal goes away, or the seed does.</summary>
    /// <returns><see cref="ExitCodes.Done"/> only when the seed is to stop.</returns>
    public static async Task<int> RunAsync(ProgramRun run)
    {
        using var side = new SeedsDashboard(run.Context.Environment[DashboardProcess.Variable].Split(','));
        _ = side.ListenAsync();
        if (!await side._lines.Reader.WaitToReadAsync().ConfigureAwait(false)
            || !HostPort.TryParse(await side._lines.Reader.ReadAsync().ConfigureAwait(false), null, out var seed, out _))
        {
            return ExitCodes.Failed; // the seed did not start, and has logged the reason
        }

        var end = await DashboardCommand.DrawAsync(run, seed, side.For, side._seedGone.Token).ConfigureAwait(false);
        return end == ExitReason.Quit ? ExitCodes.Done : ExitCodes.Failed;
    }

    public void Dispose()
    {
        _answers.Dispose();
        _seedGone.Dispose();
    }

    /// <summary>Ctrl-Z would leave the seed without its screen and the shell without a job.</summary>
    private DashboardOptions For(DashboardOptions options) =>
        options with { MaySuspend = false, AskBeforeQuit = () => AskSeed(options.Who) };

    private QuitDecision AskSeed(string who)
    {
        _questions.WriteLine(who);
        var answer = _lines.Reader.ReadAsync().AsTask();

        // Between two frames; the answer comes from this machine.
        return new QuitDecision(
            !answer.Wait(Patience) ? "Stop the seed? It did not answer who is connected."
            : answer.Result.Length > 0 ? answer.Result
            : null);
    }

    private async Task ListenAsync()
    {
        using var reader = new StreamReader(_answers);
        while (await reader.ReadLineAsync().ConfigureAwait(false) is { } line)
        {
            _lines.Writer.TryWrite(line);
        }

        _lines.Writer.Complete();
        await _seedGone.CancelAsync().ConfigureAwait(false);
    }
}
