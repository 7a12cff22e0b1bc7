using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace ClusterMonitor.Seed.Tests.Alerts.Notify;

/// <summary>A server that does to each connection what the test says: answers, stalls, cuts.</summary>
internal sealed class ScriptedServer : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly Func<Talk, Task> _script;
    private readonly CancellationTokenSource _over = new();
    private readonly List<Task> _talks = [];
    private readonly Task _accepting;

    public ScriptedServer(Func<Talk, Task> script)
    {
        _script = script;
        _listener.Start();
        _accepting = AcceptAsync();
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    public int Visits { get; private set; }

    public async ValueTask DisposeAsync()
    {
        await _over.CancelAsync();
        _listener.Stop();
        await _accepting;
        await Task.WhenAll(_talks);
        _over.Dispose();
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
            {
                var client = await _listener.AcceptTcpClientAsync(_over.Token);
                _talks.Add(TalkAsync(client, ++Visits));
            }
        }
        catch (Exception e) when (e is OperationCanceledException or SocketException or InvalidOperationException)
        {
            // The test is over.
        }
    }

    private async Task TalkAsync(TcpClient client, int visit)
    {
        using var open = client;
        try
        {
            await _script(new Talk(client.GetStream(), visit, _over.Token));
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or ObjectDisposedException)
        {
            // The other side left, or the test is over.
        }
    }

    internal sealed class Talk(Stream stream, int visit, CancellationToken over)
    {
        private readonly StreamReader _reader = new(stream, new UTF8Encoding(false));

        public int Visit => visit;

        public async Task<string> HearAsync() => await _reader.ReadLineAsync(over) ?? throw new IOException("the other side left");

        /// <summary>A body of this length in UTF-8.</summary>
        public async Task<string> HearAsync(int length)
        {
            var (text, letter) = (new StringBuilder(), new char[1]);
            while (length > 0)
            {
                _ = await _reader.ReadAsync(letter, over) == 1 ? text.Append(letter) : throw new IOException("the other side left");
                length -= letter[0] < 0x80 ? 1 : letter[0] < 0x800 || char.IsSurrogate(letter[0]) ? 2 : 3;
            }

            return text.ToString();
        }

        public async Task SayAsync(string text) => await stream.WriteAsync(Encoding.UTF8.GetBytes(text), over);

        public async Task OfferTlsAsync(X509Certificate2 certificate)
        {
            await using var tls = new SslStream(stream, leaveInnerStreamOpen: true);
            try
            {
                await tls.AuthenticateAsServerAsync(new SslServerAuthenticationOptions { ServerCertificate = certificate }, over);
            }
            catch (AuthenticationException e)
            {
                throw new IOException("the client rejected the handshake", e);
            }
        }

        public Task StallAsync() => Task.Delay(Timeout.InfiniteTimeSpan, over);
    }
}
