using ClusterMonitor.NodeAgent.Snmp;

namespace ClusterMonitor.NodeAgent.Tests.Snmp;

public sealed class SnmpFaultTests : SnmpTestBase
{
    private const int PortCount = 48;

    public SnmpFaultTests()
    {
        for (var i = 1; i <= PortCount; i++)
        {
            Device.SetPort(i, $"port{i}", i);
        }
    }

    [Fact]
    public async Task Silent_device_times_out_after_three_attempts()
    {
        Device.Intercept = (_, _) => null;
        UseTarget(Device.Target with { Timeout = ShortTimeout });
        await AssertPollFailsAsync(SnmpFailure.Timeout, "wrong community");
        Assert.Equal(3, Device.RequestCount);
    }

    [Fact]
    public async Task Cancellation_ends_a_pending_request()
    {
        using var cancellation = new CancellationTokenSource();
        Device.Transmit = _ =>
        {
            cancellation.Cancel();
            return [];
        };
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => PollAsync(cancellationToken: cancellation.Token));
    }

    [Fact]
    public async Task Slow_device_fails_when_the_total_timeout_expires()
    {
        Device.Transmit = bytes =>
        {
            Clock.Advance(TimeSpan.FromSeconds(2));
            return [bytes];
        };
        await AssertPollFailsAsync(SnmpFailure.Timeout, "took too long; increase the timeout");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(40)]
    public async Task Garbage_is_an_invalid_response(int datagramCount)
    {
        Device.Transmit = _ => Enumerable.Repeat(Encoding.UTF8.GetBytes(FakeSnmpDevice.Community), datagramCount);
        UseTarget(Device.Target with { Timeout = ShortTimeout });
        await AssertPollFailsAsync(SnmpFailure.InvalidResponse, "invalid SNMP response from 127.0.0.1:");
    }

    [Fact]
    public Task Stray_and_duplicate_datagrams_are_ignored()
    {
        Device.Transmit = bytes => [[], [0x30, 0x7F], bytes, bytes];
        return AssertAllPortsAreReadAsync();
    }

    [Fact]
    public Task Version_1_uses_only_get_and_getnext()
    {
        Device.Intercept = (request, response) => request.Type == SnmpPduType.GetBulk ? null : response;
        UseTarget(Device.Target with { Version = SnmpVersion.V1 });
        return AssertAllPortsAreReadAsync();
    }

    [Fact]
    public async Task Requests_shrink_after_tooBig_and_grow_again()
    {
        var normalCount = await AssertAllPortsAreReadAsync();
        Device.Intercept = (_, response) =>
            response.Variables.Count > 3 ? response with { Error = SnmpErrorStatus.TooBig, Variables = [] } : response;
        Assert.True(await AssertAllPortsAreReadAsync() > normalCount);
        Device.Intercept = (_, response) => response;
        for (var i = 0; i < 50; i++)
        {
            await PollAsync();
        }

        Assert.Equal(normalCount, await AssertAllPortsAreReadAsync());
    }

    [Fact]
    public Task Requests_shrink_when_large_responses_are_lost()
    {
        Device.Intercept = (_, response) => response.Variables.Count > 30 ? null : response;
        return AssertAllPortsAreReadAsync();
    }

    [Fact]
    public Task Bulk_response_may_end_within_a_row()
    {
        Device.Intercept = (_, response) => response with { Variables = [.. response.Variables.Take(7)] };
        return AssertAllPortsAreReadAsync();
    }

    [Fact]
    public Task Getnext_is_used_when_getbulk_fails()
    {
        Device.Intercept = (request, response) =>
            request.Type == SnmpPduType.GetBulk ? response with { Error = SnmpErrorStatus.GenErr } : response;
        return AssertAllPortsAreReadAsync();
    }

    [Fact]
    public async Task Getbulk_is_not_sent_again_if_the_device_ignores_it()
    {
        var ignoredCount = 0;
        Device.Intercept = (request, response) =>
        {
            ignoredCount += request.Type == SnmpPduType.GetBulk ? 1 : 0;
            return request.Type == SnmpPduType.GetBulk ? null : response;
        };
        await AssertAllPortsAreReadAsync();
        await AssertAllPortsAreReadAsync();
        Assert.Equal(2, ignoredCount);
    }

    [Fact]
    public async Task Walk_stops_when_an_oid_does_not_increase()
    {
        var last = FakeSnmpDevice.Mib2("2.2.1.10.5");
        Device.Intercept = (_, response) => response with
        {
            Variables = response.Variables.ConvertAll(v => v.Oid.ToString() == "1.3.6.1.2.1.2.2.1.10.6" ? v with { Oid = last } : v),
        };
        var result = await PollAsync();
        Assert.Equal(["the walk of 1.3.6.1.2.1.2.2.1.10 is incomplete: the device returned non-increasing OIDs"], result.Warnings);
        Assert.Equal(5, GetReceived(result, "port5"));
        Assert.Equal(MetricValue.Missing, GetReceived(result, "port6"));
    }

    [Fact]
    public async Task Walk_stops_at_the_row_limit()
    {
        for (var i = 1; i <= SnmpClient.MaxRows + 1; i++)
        {
            Device.Set($"25.3.3.1.2.{i}", 0);
        }

        Assert.EndsWith("exceeds the limit of 4096 rows", Assert.Single((await PollAsync()).Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Hanging_storage_table_does_not_affect_the_ports()
    {
        UseTarget(Device.Target with { Timeout = ShortTimeout });
        Device.Intercept = (request, response) => request.Variables[0].Oid.IsDescendantOf(FakeSnmpDevice.Mib2("25")) ? null : response;
        var result = await PollAsync();
        Assert.Equal(PortCount, GetDevices(result).Length);
        Assert.StartsWith("cannot read HOST-RESOURCES-MIB:", Assert.Single(result.Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("33", "UPS-MIB", "request error")]
    [InlineData("33", "UPS-MIB", "column error")]
    [InlineData("33", "UPS-MIB", "empty")]
    [InlineData("2", "IF-MIB", "column error")]
    [InlineData("2", "IF-MIB", "empty")]
    public async Task Unreadable_mib_keeps_its_series_and_is_an_error_from_the_second_poll(string subtree, string mib, string fault)
    {
        Device.Set("33.1.4.1.0", 5);
        var healthy = await PollAsync();
        var end = new SnmpValue(SnmpType.EndOfMibView, Bytes: []);
        Device.Intercept = (request, response) => !request.Variables[0].Oid.IsDescendantOf(FakeSnmpDevice.Mib2(subtree)) ? response
            : fault == "empty" ? response with { Variables = request.Variables.ConvertAll(v => v with { Value = end }) }
            : response with { Error = SnmpErrorStatus.GenErr, ErrorIndex = fault == "column error" ? 1 : 0 };
        Assert.Empty((await PollAsync()).Errors);

        var failed = await PollAsync();
        Assert.StartsWith($"{mib} (", Assert.Single(new DeviceReadingBuilder().Build(failed, 0).Errors), StringComparison.Ordinal);
        Assert.Equal(healthy.Series.Select(s => s.Descriptor), failed.Series.Select(s => s.Descriptor));
        Assert.Equal(mib == "IF-MIB" ? MetricValue.Missing : 1, GetValue(failed, "hw.network.up{device=port1}"));
        Assert.Equal(mib == "UPS-MIB" ? MetricValue.Missing : 1, GetValue(failed, "hw.status{device=ups,state=discharging,type=ups}"));

        Device.Intercept = (_, response) => response;
        var recovered = await PollAsync();
        Assert.Empty(recovered.Errors);
        Assert.Equal(healthy.Series, recovered.Series);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Truncated_table_is_an_error_only_if_it_was_complete_before(bool wasComplete)
    {
        if (wasComplete)
        {
            await PollAsync();
        }

        Device.Intercept = (_, response) => response with
        {
            Variables = response.Variables.ConvertAll(v => v.Oid.Parts[^1] == 6 ? v with { Oid = FakeSnmpDevice.Mib2("1") } : v),
        };
        await PollAsync();
        await PollAsync();
        var result = await PollAsync();
        Assert.Equal(wasComplete ? (PortCount, 1) : (5, 0), (GetDevices(result).Length, result.Errors.Count));
        Assert.Equal(5, GetReceived(result, "port5"));
    }

    [Fact]
    public Task Walk_fails_at_the_size_limit()
    {
        for (var i = 1; i <= 1_100; i++)
        {
            Device.Set($"2.2.1.2.{i}", new string('x', 8_000));
        }

        Device.Intercept = (_, response) => response with { Variables = [response.Variables[0]] };
        return AssertPollFailsAsync(SnmpFailure.InvalidResponse, "exceeds the limit of 8 MiB");
    }

    /// <returns>The number of requests.</returns>
    private async Task<int> AssertAllPortsAreReadAsync()
    {
        var previousCount = Device.RequestCount;
        var result = await PollAsync();
        Assert.Empty(result.Warnings);
        Assert.Equal(Enumerable.Range(1, PortCount), GetDevices(result).Select(port => (int)GetReceived(result, port)));
        return Device.RequestCount - previousCount;
    }
}
