namespace ClusterMonitor.Hosting.Tests.CommandLine;

public sealed class ArgumentParsingTests
{
    [Theory]
    [InlineData("10.0.0.5:4053", "10.0.0.5", 4053)]
    [InlineData("10.0.0.5", "10.0.0.5", 9)]
    [InlineData("seed.example:1", "seed.example", 1)]
    [InlineData("my_host", "my_host", 9)]
    [InlineData("[::1]:4053", "::1", 4053)]
    [InlineData("[fe80::1]", "fe80::1", 9)]
    public void Parses_a_host_and_an_optional_port(string text, string host, int port)
    {
        Assert.True(HostPort.TryParse(text, 9, out var value, out var error), error);
        Assert.Equal(new HostPort(host, port), value);
        Assert.True(HostPort.TryParse(value.ToString(), null, out var roundTripped, out _));
        Assert.Equal(value, roundTripped);
    }

    [Theory]
    [InlineData("", "must include a host")]
    [InlineData(":4053", "must include a host")]
    [InlineData("host:", "port between 1 and 65535")]
    [InlineData("host:0", "port between 1 and 65535")]
    [InlineData("host:65536", "port between 1 and 65535")]
    [InlineData("host:x", "port between 1 and 65535")]
    [InlineData("host:+1", "port between 1 and 65535")]
    [InlineData("::1", "in brackets: [::1]:9")]
    [InlineData("[::1", "must be HOST:PORT")]
    [InlineData("[::1]x", "must be HOST:PORT")]
    [InlineData("[host]:1", "must be HOST:PORT")]
    [InlineData("a:b:c", "must be HOST:PORT")]
    [InlineData("10.0.0:1", "must have a valid host")]
    [InlineData("300.1.1.1:1", "must have a valid host")]
    [InlineData("-host:1", "must have a valid host")]
    [InlineData("a host:1", "must have a valid host")]
    [InlineData("host\u001b[2J:1", "must have a valid host")]
    [InlineData("a..b:1", "must have a valid host")]
    public void Rejects_an_invalid_address_with_an_error_message(string text, string expectedError)
    {
        Assert.False(HostPort.TryParse(text, 9, out _, out var error));
        Assert.Contains(expectedError, error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("münchen.example", "xn--mnchen-3ya.example")]
    [InlineData("MÜNCHEN.example", "xn--mnchen-3ya.example")]
    [InlineData("ПРИМЕР.example", "xn--e1afmkfd.example")]
    [InlineData("例え。テスト", "xn--r8jz45g.xn--zckzah")]
    [InlineData("ｗｅｂ．example", "web.example")]
    [InlineData("_sip.faß.example", "_sip.xn--fa-hia.example")]
    [InlineData("Web.example", "Web.example")]
    [InlineData("mu\u0308nchen.example", null)]
    [InlineData("mü nchen.example", null)]
    [InlineData("münchen..example", null)]
    public void Converts_internationalized_host_names_to_ASCII(string text, string? ascii)
    {
        Assert.Equal(ascii, HostNames.ToAscii(text));
        Assert.Equal(ascii is null ? null : $"{ascii}:25", HostPort.TryParse($"{text}:25", null, out var address, out _)
            ? address.ToString()
            : null);
        Assert.Equal(ascii?.ToLowerInvariant(), HostNames.TryParseUrl($"https://{text}/ü?ü", out var url) ? url.IdnHost : null);
    }

    [Fact]
    public void Host_comparison_is_case_insensitive()
    {
        Assert.Single(new HashSet<HostPort> { new("Seed-A.example", 4053), new("seed-a.EXAMPLE", 4053) });
        Assert.NotEqual(new HostPort("seed-a", 1), new HostPort("seed-a", 2));
    }

    [Fact]
    public void Requires_a_port_when_there_is_no_default()
    {
        Assert.False(HostPort.TryParse("host", null, out _, out var error));
        Assert.Equal("must include a port, such as host:4053", error);
    }

    [Theory]
    [InlineData("web-1", true)]
    [InlineData("web.example_2", true)]
    [InlineData("", false)]
    [InlineData(".", false)]
    [InlineData("..", false)]
    [InlineData("../x", false)]
    [InlineData("a/b", false)]
    [InlineData("a b", false)]
    [InlineData("a\n", false)]
    [InlineData("a\u0007", false)]
    [InlineData("-a", false)]
    [InlineData("ünder", false)]
    public void Accepts_only_node_names_that_are_safe_directory_names(string text, bool isValid) =>
        Assert.Equal(isValid, NodeName.IsValid(text));

    [Theory]
    [InlineData("web-1", "web-1")]
    [InlineData("Bob's Mac", "Bob-s-Mac")]
    [InlineData("../../etc", "etc")]
    [InlineData("", "node")]
    [InlineData("\u001b[31m", "31m")]
    public void Derives_a_valid_node_name_from_any_host_name(string host, string expected)
    {
        Assert.Equal(expected, NodeName.FromHostName(host));
        Assert.True(NodeName.IsValid(NodeName.FromHostName(host)));
        Assert.True(NodeName.IsValid(NodeName.FromHostName(host + new string('x', 100))));
    }

    [Theory]
    [InlineData("rack=a", "rack", "a")]
    [InlineData("k=", "k", "")]
    [InlineData("k=a=b", "k", "a=b")]
    [InlineData("k=größe", "k", "größe")]
    public void Parses_a_label_as_a_key_and_a_value(string text, string key, string value)
    {
        Assert.True(LabelParser.TryParse(text, out var label, out _));
        Assert.Equal(new(key, value), label);
    }

    [Theory]
    [InlineData("rack")]
    [InlineData("=a")]
    [InlineData("a b=c")]
    [InlineData("a=\u001b[2J")]
    public void Rejects_an_invalid_label(string text) => Assert.False(LabelParser.TryParse(text, out _, out _));

    [Theory]
    [InlineData("now", "2026-11-21T20:15:03Z")]
    [InlineData("1h", "2026-11-21T19:15:03Z")]
    [InlineData("90 s", "2026-11-21T20:13:33Z")]
    [InlineData("2026-11-20T10:00:00Z", "2026-11-20T10:00:00Z")]
    [InlineData("2026-11-20T10:00:00.5+02:00", "2026-11-20T08:00:00.5Z")]
    [InlineData("2026-11-20T10:00:00 02:00", "2026-11-20T08:00:00Z")]
    [InlineData("2026-11-20T10:00:00.123456 0200", "2026-11-20T08:00:00.123456Z")]
    [InlineData("2026-11-20 10:00+02:00", "2026-11-20T08:00:00Z")]
    [InlineData("2026-11-20 10:00", "2026-11-20T09:00:00Z")]
    [InlineData("2026-11-20", "2026-11-19T23:00:00Z")]
    [InlineData("21:15", "2026-11-21T20:15:00Z")]
    [InlineData("21:16", "2026-11-20T20:16:00Z")]
    public void Parses_relative_and_absolute_times(string text, string expected)
    {
        var zone = TimeZoneInfo.CreateCustomTimeZone("plus one", TimeSpan.FromHours(1), "plus one", "plus one");
        Assert.True(TimeParser.TryParse(text, new ManualTimeProvider(DateTimeOffset.Parse("2026-11-21T20:15:03Z"), zone), out var value));
        Assert.Equal(DateTimeOffset.Parse(expected), value);
    }

    [Theory]
    [InlineData("20:15", "2026-03-29T08:00:00Z", "Europe/Berlin", "2026-03-28T19:15:00Z")]
    [InlineData("20:15", "2026-10-25T08:00:00Z", "Europe/Berlin", "2026-10-24T18:15:00Z")]
    [InlineData("22:00", "2026-03-08T15:00:00Z", "America/New_York", "2026-03-08T03:00:00Z")]
    [InlineData("02:30", "2026-10-25T00:40:00Z", "Europe/Berlin", "2026-10-25T00:30:00Z")]
    [InlineData("02:30", "2026-10-25T08:00:00Z", "Europe/Berlin", "2026-10-25T01:30:00Z")]
    [InlineData("20:15", "2026-06-10T08:00:00Z", "Europe/Berlin", "2026-06-09T18:15:00Z")]
    [LinuxOnly]
    public void Parses_a_time_of_day_as_local_time_across_daylight_saving_transitions(
        string text, string now, string zone, string expected)
    {
        var time = new ManualTimeProvider(DateTimeOffset.Parse(now), TimeZoneInfo.FindSystemTimeZoneById(zone));
        Assert.True(TimeParser.TryParse(text, time, out var value));
        Assert.Equal(DateTimeOffset.Parse(expected), value);
    }

    [Theory]
    [InlineData("2026-03-29", "Europe/Berlin", "2026-03-28T23:00:00Z")]
    [InlineData("2026-03-30", "Europe/Berlin", "2026-03-29T22:00:00Z")]
    [InlineData("2018-11-04", "America/Sao_Paulo", "2018-11-04T03:00:00Z")] // Clocks jump from 00:00 to 01:00.
    [InlineData("2026-11-01", "America/Havana", "2026-11-01T04:00:00Z")] // 00:00 occurs twice.
    [LinuxOnly]
    public void Start_of_day_is_the_first_instant_of_the_local_date(string day, string zone, string expected) =>
        Assert.Equal(
            DateTimeOffset.Parse(expected), TimeParser.GetStartOfDay(DateOnly.Parse(day), TimeZoneInfo.FindSystemTimeZoneById(zone)));

    [Theory]
    [InlineData("0001-01-01", 1, "0001-01-01T00:00:00Z")]
    [InlineData("9999-12-31 23:59", -1, "9999-12-31T23:59:59.9999999Z")]
    public void Clamps_a_local_time_that_is_out_of_range_in_UTC(string text, int offsetHours, string expected)
    {
        var zone = TimeZoneInfo.CreateCustomTimeZone("test", TimeSpan.FromHours(offsetHours), "test", "test");
        Assert.True(TimeParser.TryParse(text, new ManualTimeProvider(DateTimeOffset.UnixEpoch, zone), out var value));
        Assert.Equal(DateTimeOffset.Parse(expected), value);
    }

    [Theory]
    [InlineData("")]
    [InlineData("yesterday")]
    [InlineData("2026-13-01")]
    [InlineData("25:00")]
    [InlineData("1234567")]
    public void Rejects_an_invalid_time(string text) =>
        Assert.False(TimeParser.TryParse(text, new ManualTimeProvider(DateTimeOffset.UnixEpoch), out _));

    [Theory]
    [InlineData("plain \\ text", "plain \\ text")]
    [InlineData("größe 漢字 😀", "größe 漢字 😀")]
    [InlineData("a\nb\tc\r", "a\\nb\\tc\\r")]
    [InlineData("\u001b[2J", "\\u001b[2J")]
    [InlineData("\u009b1m\u202e\u2028", "\\u009b1m\\u202e\\u2028")]
    public void Escapes_terminal_control_characters(string text, string expected) =>
        Assert.Equal(expected, ControlCharEscaper.Escape(text));

    [Fact]
    public void Escapes_an_unpaired_surrogate() => Assert.Equal("\\ud800x", ControlCharEscaper.Escape("\ud800x"));
}
