using System.Text;
using ClusterMonitor.Tui.Terminal;
using ClusterMonitor.Tui.Tests.Rendering;

namespace ClusterMonitor.Tui.Tests.Terminal;

public sealed class FrameSenderTests
{
    private readonly ManualTimeProvider _time = new(SampleFleet.Now);
    private readonly Screen _screen = new(40, 3);
    private readonly EmulatedTerminal _terminal = new(40, 3);
    private readonly FrameSender _frames;
    private int _framesSent;

    public FrameSenderTests() => _frames = new FrameSender(_screen.Buffer, new AnsiWriter(ColorDepth.None, utf8: true), OnWrite, _time);

    [Fact]
    public void Coalesces_frames_until_the_terminal_acknowledges_the_previous_one()
    {
        Draw("one");
        Assert.True(_frames.TrySend());
        Assert.StartsWith("one", _terminal.GetText());

        Draw("two");
        Assert.False(_frames.TrySend());
        Draw("three");
        Assert.False(_frames.TrySend());
        Assert.Equal(1, _framesSent);

        _frames.FlowControl.OnResponseReceived();
        Assert.True(_frames.TrySend());
        Assert.StartsWith("three", _terminal.GetText());
        Assert.Equal(2, _framesSent);
    }

    [Fact]
    public void Sends_the_next_frame_after_the_acknowledgment_times_out()
    {
        Draw("one");
        _frames.TrySend();
        Draw("two");
        Assert.Equal(TerminalFlowController.InitialResponseTimeout, _frames.TimeUntilNextFrame);
        _time.Advance(TerminalFlowController.InitialResponseTimeout);
        Assert.True(_frames.TrySend());
        Assert.Null(_frames.TimeUntilNextFrame);
    }

    [Fact]
    public void An_unchanged_frame_is_not_written()
    {
        Draw("one");
        _frames.TrySend();
        _frames.FlowControl.OnResponseReceived();
        Draw("one");
        Assert.True(_frames.TrySend());
        Assert.Equal(1, _framesSent);
        Assert.Equal(TimeSpan.Zero, _frames.FlowControl.GetRemainingDrainTime(_time.GetUtcNow()));
    }

    [Fact]
    public void Drawing_leaves_no_dirty_lines_for_Terminal_Gui_to_flush()
    {
        Draw("one");
        Assert.DoesNotContain(true, _screen.Buffer.DirtyLines);
    }

    private void Draw(string text)
    {
        _screen.Clear();
        _screen.DrawText(0, 0, text, default);
        _frames.OnDrawComplete();
    }

    private bool OnWrite(ReadOnlySpan<byte> bytes)
    {
        _framesSent++;
        var text = Encoding.UTF8.GetString(bytes);
        Assert.EndsWith("\e[5n", text);
        _terminal.Feed(Encoding.UTF8.GetBytes(text[..^4]));
        return true;
    }
}
