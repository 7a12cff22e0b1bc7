using ClusterMonitor.Seed.Alerts.Notify.Words;

namespace ClusterMonitor.Seed.Tests.Alerts.Notify;

public sealed class SmsFormatterTests
{
    [Fact]
    public void It_fills_two_parts_of_GSM_7_bit_and_is_cut_with_plain_dots()
    {
        var text = SmsFormatter.Of(Pages.Of(title: "web-1: " + new string('x', 190), alerts: Pages.Alert(text: new string('y', 60))), 306);
        Assert.InRange(text.Length, 250, 306);

        var cut = SmsFormatter.Of(Pages.Of(title: new string('x', 400)), 153);
        Assert.Equal(153, cut.Length);
        Assert.EndsWith("x...", cut, StringComparison.Ordinal);
    }

    [Fact]
    public void Signs_that_only_look_better_do_not_make_it_a_message_of_wide_letters()
    {
        var text = SmsFormatter.Of(Pages.Of(title: "“web–1”… größer als 5\u00a0€"), 306);
        Assert.StartsWith("CRITICAL: \"web-1\"... größer als 5 €", text, StringComparison.Ordinal);
    }

    [Fact]
    public void Brackets_and_the_like_take_two_places()
    {
        var text = SmsFormatter.Of(Pages.Of(title: new string('[', 190)), 153);
        Assert.Equal(153, text.Length + text.Count(c => c == '['), tolerance: 1);
    }

    [Fact]
    public void Another_alphabet_has_as_many_parts_and_fewer_letters()
    {
        Assert.InRange(SmsFormatter.Of(Pages.Of(title: string.Concat(Enumerable.Repeat("диск полон ", 18))), 306).Length, 120, 134);
        Assert.InRange(SmsFormatter.Of(Pages.Of(title: string.Concat(Enumerable.Repeat("диск полон ", 18))), 160).Length, 60, 70);
    }
}
