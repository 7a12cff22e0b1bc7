using System.Text;
using ClusterMonitor.Tui.Terminal;

namespace ClusterMonitor.Tui.Tests.Terminal;

[LinuxOnly]
public sealed class TerminalTests : IDisposable
{
    private readonly PseudoTerminal _pty = new(80, 24);
    private readonly TerminalDevice _port;

    public TerminalTests() => _port = new TerminalDevice(_pty.Slave);

    public void Dispose()
    {
        _port.Dispose();
        _pty.Dispose();
    }

    [Fact]
    public void Saved_attributes_use_the_stty_format()
    {
        Assert.Equal(_pty.GetSttyAttributes(), _port.Attributes);
        Assert.Equal(36, _port.Attributes.Split(':').Length);
    }

    [Fact]
    public void Written_bytes_reach_the_terminal()
    {
        Assert.True(_port.IsWritable);
        Assert.True(_port.Write("hello"u8));
        Assert.Equal("hello", Encoding.Latin1.GetString(_pty.Receive(5000)));
    }

    [Fact]
    public void Wait_returns_on_input_and_on_hangup()
    {
        var input = new byte[8];
        Assert.Equal(TerminalWaitResult.None, _port.Wait(1));
        Assert.Equal(0, _port.Read(input));
        _pty.Type("q\n"u8);
        Assert.Equal(TerminalWaitResult.Input, _port.Wait(5000));
        Assert.Equal("q\n", Encoding.Latin1.GetString(input, 0, _port.Read(input)));
        Assert.Equal(TerminalWaitResult.None, _port.Wait(1));

        _pty.HangUp();
        Assert.Equal(TerminalWaitResult.HangUp, _port.Wait(5000));
        Assert.False(_port.IsWritable);
        Assert.False(_port.Write("x"u8));
    }

    [Fact]
    public async Task Wait_can_be_interrupted_from_another_thread()
    {
        var wait = Task.Run(() => _port.Wait(-1));
        _port.Wake();
        Assert.Equal(TerminalWaitResult.Woken, await wait.WaitAsync(TimeSpan.FromSeconds(10)));
    }

    [Fact]
    public async Task Abandon_ends_a_blocked_write_and_TryWrite_does_not_block()
    {
        var write = Task.Run(() => _port.Write(new byte[1_000_000]));
        while (_port.IsWritable)
        {
            await Task.Yield();
        }

        _port.BeginShutdown();
        Assert.False(await write.WaitAsync(TimeSpan.FromSeconds(10)));

        // The kernel frees some buffer space in the background. A large write fills that space before it times out.
        await Task.Run(() => _port.WriteWithTimeout(new byte[1_000_000])).WaitAsync(TimeSpan.FromSeconds(10));
        Assert.False(_port.IsWritable);
    }

    [Fact]
    public void Throws_for_a_file_descriptor_that_is_not_a_terminal()
    {
        using var file = File.OpenHandle(Path.GetTempFileName(), options: FileOptions.DeleteOnClose);
        Assert.Throws<IOException>(() => new TerminalDevice((int)file.DangerousGetHandle()));
    }
}
