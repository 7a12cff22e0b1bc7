using MailKit;

namespace ClusterMonitor.Seed.Alerts.Notify.Channels;

/// <summary>
/// Gives each step of a conversation with a mail server its own time limit, as RFC 5321 (4.5.3.2) wants. MailKit passes each line to a
/// logger, which shows when a step starts; nothing is logged. At the end of the mail the server needs up to ten minutes: a client that
/// hangs up earlier sends it twice.
/// </summary>
internal sealed class SmtpTimeouts : IProtocolLogger
{
    private static readonly TimeSpan ToConnect = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan ToTakeOver = TimeSpan.FromMinutes(10);

    /// <summary>Larger than any server's answer.</summary>
    private const int LongestAnswer = 1 << 20;

    private readonly TimeSpan _step;
    private readonly CancellationTokenSource _time;
    private TimeSpan _now;
    private bool _asksForData;
    private bool _handsOver;
    private int _heard;

    /// <param name="step">For each answer until the mail is handed over.</param>
    public SmtpTimeouts(TimeSpan step, TimeProvider clock)
    {
        _step = step;
        _now = step < ToConnect ? step : ToConnect;
        _time = new CancellationTokenSource(_now, clock);
    }

    public IAuthenticationSecretDetector? AuthenticationSecretDetector { get; set; }

    public CancellationToken Token => _time.Token;

    public string TooLate =>
        $"no answer within {_now.TotalSeconds:0.#} s"
            + (_handsOver ? ", though the server was given the whole mail: it may arrive twice" : "");

    public void LogConnect(Uri uri) => Next();

    public void LogClient(byte[] buffer, int offset, int count)
    {
        var said = buffer.AsSpan(offset, count);
        _asksForData = said.SequenceEqual("DATA\r\n"u8);
        _handsOver = (_handsOver || said.StartsWith("BDAT "u8)) && !said.SequenceEqual("RSET\r\n"u8);
        _heard = 0;
        Next();
    }

    public void LogServer(byte[] buffer, int offset, int count)
    {
        _handsOver |= _asksForData;
        _heard += count;
        if (_heard > LongestAnswer)
        {
            throw new IOException("this is no mail server: it talks without end");
        }

        Next();
    }

    public void Dispose() => _time.Dispose();

    private void Next()
    {
        _now = _handsOver ? ToTakeOver : _step;
        _time.CancelAfter(_now);
    }
}
