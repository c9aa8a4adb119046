package distance

import (
	"errors"
	"fmt"
	"net"
	"os"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

const (
	deviceName = "distance"
	// packetBytesMax is the device's MTU. It is as large as that of loopback, so that TCP needs no more packets than there.
	packetBytesMax = 1<<16 - 1
)

// openDevice returns the descriptor of a new TUN device that gets the packets for the far host.
func openDevice() (fd int, err error) {
	if fd, err = unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0); err != nil {
		return 0, fmt.Errorf("open /dev/net/tun: %w", err)
	}
	if err := configure(fd); err != nil {
		return 0, errors.Join(fmt.Errorf("set up the TUN device %s: %w", deviceName, err), unix.Close(fd))
	}
	return fd, nil
}

func configure(fd int) error {
	request, err := unix.NewIfreq(deviceName)
	if err != nil {
		return err
	}
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	if err := unix.IoctlIfreq(fd, unix.TUNSETIFF, request); err != nil {
		return err
	}
	link, err := netlink.LinkByName(deviceName)
	if err != nil {
		return err
	}
	route := &netlink.Route{
		LinkIndex: link.Attrs().Index, Table: unix.RT_TABLE_LOCAL, Scope: netlink.SCOPE_LINK,
		Dst: netlink.NewIPNet(net.ParseIP(farHost)), Src: net.ParseIP(nearHost),
	}
	return errors.Join(
		os.WriteFile("/proc/sys/net/ipv4/conf/"+deviceName+"/route_localnet", []byte("1"), 0),
		netlink.LinkSetMTU(link, packetBytesMax),
		netlink.LinkSetTxQLen(link, packetsMax),
		netlink.LinkSetUp(link),
		netlink.RouteAdd(route),
	)
}
