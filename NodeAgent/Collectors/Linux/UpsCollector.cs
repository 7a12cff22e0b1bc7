namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Uninterruptible power supplies, from Network UPS Tools on this machine (NUT, RFC 9271). It is asked only where NUT is installed.
/// </summary>
/// <param name="root">Mount point of the machine's root, without a slash at the end.</param>
internal sealed class UpsCollector(string root, HardwareInventory inventory, int port = UpsCollector.UsualPort)
    : LowFrequencyCollector("ups", 10)
{
    private const int UsualPort = 3493;
    private const int MostMs = 5000;
    private const int MostUnits = 16;

    // A client that goes through all variables of a UPS reads some 60 lines.
    private const int MostLines = 1000;

    // In ticks, which are seconds. The server may be restarting; a calibration flag that stays for longer is stale.
    private const int MissingGrace = 120;
    private const int MaxTestDuration = 2 * 3600;

    private readonly Dictionary<string, long> _testingSince = new(StringComparer.Ordinal);
    private BackgroundRead<IReadOnlyList<Ups>>? _units;

    /// <summary>Reads the answer to LIST: lines of "UPS name "description"" or "VAR ups name "value"", by name.</summary>
    /// <exception cref="IOException">It is another one, or has no end.</exception>
    public static Dictionary<string, string> ReadList(TextReader answer, string what)
    {
        var found = new Dictionary<string, string>(StringComparer.Ordinal);
        for (var lines = 0; lines < MostLines; lines++)
        {
            var line = answer.ReadLine() ?? throw new IOException("the UPS server hung up");
            if (line.StartsWith("ERR ", StringComparison.Ordinal))
            {
                // Its driver has lost the UPS, or is still starting: that is a state, not a broken answer.
                return line is "ERR DATA-STALE" or "ERR DRIVER-NOT-CONNECTED"
                    ? found
                    : throw new IOException($"the UPS server answers {SafeName.Of(Encoding.UTF8.GetBytes(line), 100)}");
            }

            if (line.StartsWith("END LIST", StringComparison.Ordinal))
            {
                return found;
            }

            if (line.StartsWith(what, StringComparison.Ordinal) && line[what.Length..].Split(' ', 2) is [var name, ['"', .., '"'] value])
            {
                found[name] = value[1..^1].Replace("\\\"", "\"", StringComparison.Ordinal).Replace("\\\\", "\\", StringComparison.Ordinal);
            }
        }

        throw new IOException("the UPS server's answer has no end");
    }

    protected override void Look(Readings into, long tick, TimeSpan elapsed)
    {
        // Debian and Arch; Fedora.
        if (_units is null && !Directory.Exists($"{root}/etc/nut") && !Directory.Exists($"{root}/etc/ups"))
        {
            return;
        }

        _units ??= new BackgroundRead<IReadOnlyList<Ups>>("ups", Ask, readEvery: 10, goodFor: 60);
        var units = _units.Newest(tick) ?? [];
        foreach (var ups in units)
        {
            _testingSince[ups.Name] = ups.ReportsTest ? _testingSince.GetValueOrDefault(ups.Name, tick) : tick;
            (ups with { IsTestFlagStale = tick - _testingSince[ups.Name] > MaxTestDuration }).AddTo(into);
        }

        foreach (var (ups, state) in inventory.Track("ups", [.. units.Select(u => new KnownPart(u.Device, u.Device))], tick, MissingGrace))
        {
            into.Part("ups", ups.Name, state);
        }
    }

    // A machine may have NUT for another one's UPS, and no server: that is no failure.
    private IReadOnlyList<Ups> Ask()
    {
        using var client = new TcpClient { ReceiveTimeout = MostMs, SendTimeout = MostMs };
        try
        {
            client.Connect(IPAddress.Loopback, port);
        }
        catch (SocketException)
        {
            return [];
        }

        using var stream = client.GetStream();
        using var reader = new StreamReader(stream, Encoding.UTF8);
        var names = List("UPS ", "LIST UPS").Keys.Order(StringComparer.Ordinal).Take(MostUnits).ToList();
        var found = names.Select(name => new Ups(name, List($"VAR {name} ", $"LIST VAR {name}"))).ToList();
        stream.Write("LOGOUT\n"u8);
        return found;

        Dictionary<string, string> List(string what, string question)
        {
            stream.Write(Encoding.UTF8.GetBytes(question + "\n"));
            return ReadList(reader, what);
        }
    }
}

/// <param name="Values">Variables as NUT names them; empty while its driver doesn't reach it.</param>
internal sealed record Ups(string Name, IReadOnlyDictionary<string, string> Values)
{
    // In hundredths of a volt; far below any mains voltage.
    private const long MinInputVoltage = 5000;

    // The spelling of ups.test.result depends on the driver.
    private static readonly string[] TestInProgress = ["In progress", "InProgress", "TestInProgress", "Test in progress"];

    // Newer drivers report these modes in experimental.ups.mode.buzzwords instead of ups.status, as in "vendor:mge-hid:ECO".
    private static readonly string[] EcoModes = [":ECO", ":ESS", ":HE"];

    public string Device => SafeName.Of(Name, 60);

    /// <summary>Whether it reports a calibration or self-test, during which it runs on battery on purpose.</summary>
    public bool ReportsTest => (Status?.Any(word => word is "CAL" or "TEST") ?? false)
        || TestInProgress.Any(text => Text("ups.test.result").StartsWith(text, StringComparison.OrdinalIgnoreCase));

    /// <summary>Whether it has reported a test for longer than one takes. That must not hide an outage.</summary>
    public bool IsTestFlagStale { get; init; }

    private string[]? Status => Values.GetValueOrDefault("ups.status")?.Split(' ');

    /// <summary>
    /// Whether the load is still protected during BYPASS. That holds in ECO mode, and for line-interactive units, which have no bypass:
    /// the Megatec drivers infer it from equal input and output voltages.
    /// </summary>
    private bool IsBypassNormal => (Status?.Contains("ECO") ?? false)
        || EcoModes.Any(mode => Text("experimental.ups.mode.buzzwords").Contains(mode, StringComparison.Ordinal))
        || Text("ups.type") == "offline / line interactive";

    /// <summary>
    /// Words of ups.status: OL and OB are mains and battery, LB a battery that is almost empty, RB one to be replaced, OVER too much load.
    /// With mains LB only means that it charges, or nothing: some units claim it for seconds. With OFF the load has no power, and with
    /// BYPASS usually no protection.
    /// </summary>
    public void AddTo(Readings into)
    {
        var status = Status;
        var hasNoInput = Decimal("input.voltage", 2) is >= 0 and < MinInputVoltage;
        var isTesting = ReportsTest && !IsTestFlagStale && !hasNoInput;

        // If a unit reports both OL and OB, the last one wins, as in parse_status of NUT's clients/upsmon.c.
        var isOnBattery = status?.LastOrDefault(word => word is "OL" or "OB") == "OB";

        // Some units (CyberPower UT) report OL DISCHRG during an outage, others while they top up the battery; see usbhid-ups(8).
        var isOutage = status is null ? (bool?)null : (isOnBattery && !isTesting) || (status.Contains("DISCHRG") && hasNoInput);
        (string, string)[] who = [("type", "ups"), ("device", Device)];
        into.Gauge("hw.battery.charge", "1", -4, Decimal("battery.charge", 2), who);
        into.Gauge("hw.battery.time_left", "s", 0, Decimal("battery.runtime", 0), who);
        into.Gauge("hw.ups.utilization", "1", -4, Decimal("ups.load", 2), who);
        into.Is("ups", Device, "discharging", isOutage);
        into.Is("ups", Device, "low", status is null ? null : status.Contains("LB") && isOutage == true);
        into.Part("ups", Device, Values.Count == 0 ? PartState.Failed
            : status is null ? null
            : status.Contains("RB") || status.Contains("OVER") ? PartState.Degraded
            : !isTesting && (status.Contains("OFF") || (status.Contains("BYPASS") && !IsBypassNormal)) ? PartState.Degraded
            : PartState.Good);
    }

    private string Text(string variable) => Values.GetValueOrDefault(variable, "");

    private long Decimal(string variable, int decimals) =>
        decimal.TryParse(Values.GetValueOrDefault(variable), NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var value)
            && value < 1_000_000_000
            ? (long)(value * (decimals == 2 ? 100 : 1))
            : MetricValue.Missing;
}
