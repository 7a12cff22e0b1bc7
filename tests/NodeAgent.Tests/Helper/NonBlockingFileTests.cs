using System.Diagnostics;
using ClusterMonitor.NodeAgent.Collectors.Linux;

namespace ClusterMonitor.NodeAgent.Tests.Helper;

[LinuxOnly]
public sealed class NonBlockingFileTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Reads_at_the_given_offset()
    {
        File.WriteAllText(_folder.File("file"), "0123456789");
        using var file = NativeMethods.OpenUnlocked(_folder.File("file"), nonBlocking: true);
        var buffer = new byte[3];

        RandomAccess.Read(file, buffer, 5);

        Assert.Equal("567"u8, buffer);
    }

    [FactRequires("mkfifo")]
    public async Task Does_not_wait_for_the_writer_of_a_FIFO()
    {
        var path = _folder.File("fifo");
        await Process.RunAsync("mkfifo", [path]);

        var open = Task.Run(() => NativeMethods.OpenUnlocked(path, nonBlocking: true));

        await Assert.ThrowsAsync<NotSupportedException>(() => open.WaitAsync(TimeSpan.FromMinutes(1)));
    }
}
